package org.trestle.feature.edge;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Stores the enrolled edge proxies, and the public host names that they serve, in the replicated state. Stages fail
 * with {@link ConsoleException}. Thread-safe.
 */
public final class EdgeStore {
    /** The maximum number of edge proxies. It is small because every edge's TURN relay is offered to every client. */
    public static final int MAX_EDGES = 16;

    public static final int MAX_NAMES = 100;

    private static final Logger log = LoggerFactory.getLogger(EdgeStore.class);
    public static final String EDGES = "edges";
    private static final String NAMES = "edge-names";

    private final Tables tables;
    private final AtomicLong changes = new AtomicLong();
    private volatile Content cached = new Content(-1, List.of(), List.of());

    private record Content(long changes, List<EdgeRecord> edges, List<EdgePublicHostname> names) {}

    public EdgeStore(Tables tables) {
        this.tables = tables;
        onChange(changes::incrementAndGet);
    }

    /** Returns the edges, ordered by name. */
    public List<EdgeRecord> edges() {
        return content().edges();
    }

    public @Nullable EdgeRecord edge(String name) {
        return edges().stream()
                .filter(edge -> edge.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** Returns the public host names and addresses that the edge proxies serve, sorted by name. */
    public List<EdgePublicHostname> published() {
        return content().names();
    }

    public List<String> names() {
        return published().stream().map(EdgePublicHostname::name).toList();
    }

    /** Returns the published host names for which the operator has supplied no certificate. */
    public List<String> namesWithoutCertificate() {
        return published().stream()
                .filter(name -> name.generated() && !name.isAddress())
                .map(EdgePublicHostname::name)
                .toList();
    }

    private Content content() {
        long now = changes.get();
        Content content = cached;
        if (content.changes() != now) {
            content = new Content(now, decode(EDGES, EdgeRecord::decode), decode(NAMES, EdgePublicHostname::decode));
            cached = content;
        }
        return content;
    }

    private <T> List<T> decode(String table, Function<Row, T> decoder) {
        List<T> values = new ArrayList<>();
        for (Row row : tables.rows(table)) {
            try {
                values.add(decoder.apply(row));
            } catch (UnreadableDataException unreadable) {
                log.warn("{}", unreadable.about("the row " + row.key() + " of the table " + table));
            }
        }
        return List.copyOf(values);
    }

    /** Adds an edge, or replaces the one with the same name. */
    public CompletionStage<Void> put(EdgeRecord edge) {
        return commit(Change.of().put(EDGES, edge.name(), edge.encode()));
    }

    /**
     * Sets whether an edge is draining. The write is conditional on the row's version, so that it cannot recreate an
     * edge that is removed concurrently.
     */
    public CompletionStage<Void> drain(String name, boolean draining) {
        Row row = tables.get(EDGES, name);
        return row == null
                ? conflict()
                : commit(Change.of()
                        .put(
                                EDGES,
                                name,
                                EdgeRecord.decode(row).withDraining(draining).encode(),
                                row.version()));
    }

    public CompletionStage<Void> remove(String name) {
        return commit(Change.of().delete(EDGES, name));
    }

    public CompletionStage<Void> publish(EdgePublicHostname name) {
        return commit(Change.of().put(NAMES, name.name(), name.encode()));
    }

    public CompletionStage<Void> unpublish(String name) {
        return commit(Change.of().delete(NAMES, name));
    }

    private CompletionStage<Void> commit(Change.Builder change) {
        return tables.commit(change.build())
                .thenCompose(outcome -> outcome.applied() ? CompletableFuture.completedFuture(null) : conflict());
    }

    private static CompletionStage<Void> conflict() {
        return CompletableFuture.failedFuture(
                new ConsoleException(ErrorCategory.BUSY, "this edge was changed concurrently; try again"));
    }

    /** Calls {@code changed}, which must not block, after each change. */
    public ListenerRegistration onChange(Runnable changed) {
        ListenerRegistration edges = tables.watch(EDGES, (before, after) -> changed.run());
        ListenerRegistration names = tables.watch(NAMES, (before, after) -> changed.run());
        return () -> {
            edges.close();
            names.close();
        };
    }
}
