package org.trestle.feature.turn.external;

import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.turn.external.ExternalTurnServer.Field;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.probe.AllocationProbe;

/**
 * Stores the external TURN servers that operators have configured, replicated to all nodes. Stages fail with
 * {@link ConsoleException}. Thread-safe.
 */
public final class ExternalTurnServerStore {
    /** The maximum number of servers. Each of them is offered to every client. */
    public static final int MAX_SERVERS = 100;

    private static final Logger log = LoggerFactory.getLogger(ExternalTurnServerStore.class);
    private static final String TABLE = "turn-servers";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;
    private final RelayAddressTracker.Resolver names;
    private final ExternalTurnServerStatus.Probe probe;
    private final AtomicLong changes = new AtomicLong();
    private volatile CachedServers read = new CachedServers(-1, List.of());

    /**
     * The cached list of servers.
     *
     * @param after the value of the table's change counter when the list was read; the list is stale once the counter
     *     has advanced
     */
    private record CachedServers(long after, List<ExternalTurnServer> relays) {}

    public ExternalTurnServerStore(Tables tables) {
        this(tables, InetAddress::getAllByName);
    }

    /** @param names resolves the servers' host names */
    public ExternalTurnServerStore(Tables tables, RelayAddressTracker.Resolver names) {
        this(tables, names, new AllocationProbe(new SecureRandom())::run);
    }

    public ExternalTurnServerStore(
            Tables tables, RelayAddressTracker.Resolver names, ExternalTurnServerStatus.Probe probe) {
        this.tables = tables;
        this.names = names;
        this.probe = probe;
        tables.watch(TABLE, (before, after) -> changes.incrementAndGet());
    }

    /** Returns all servers, ordered by ID. They are reloaded on the first call after a change. */
    public List<ExternalTurnServer> list() {
        long now = changes.get();
        CachedServers last = read;
        if (last.after() != now) {
            last = new CachedServers(now, load());
            read = last;
        }
        return last.relays();
    }

    private List<ExternalTurnServer> load() {
        List<ExternalTurnServer> relays = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            ExternalTurnServer relay = decode(row);
            if (relay != null) {
                relays.add(relay);
            }
        }
        return List.copyOf(relays);
    }

    /** Returns the server with this ID, or null. */
    public @Nullable ExternalTurnServer find(String id) {
        Row row = tables.get(TABLE, id);
        return row == null ? null : decode(row);
    }

    /** Probes whether the server is usable from this node. Blocks for a few seconds. */
    public ExternalTurnServerStatus condition(ExternalTurnServer relay, Instant now) {
        return ExternalTurnServerStatus.of(relay, names, probe, now);
    }

    public CompletionStage<ExternalTurnServer> add(Map<Field, String> values) {
        if (tables.rows(TABLE).size() >= MAX_SERVERS) {
            return failed(
                    ErrorCategory.CONFLICT,
                    "there are " + MAX_SERVERS + " TURN servers, which is the limit; delete one first");
        }
        ExternalTurnServer relay = new ExternalTurnServer(UUID.randomUUID().toString(), values);
        return write(relay, Change.ABSENT);
    }

    /** Updates fields. An empty value unsets a field, and fields that are not mentioned are unchanged. */
    public CompletionStage<ExternalTurnServer> change(String id, Map<Field, String> changes) {
        Row row = tables.get(TABLE, id);
        ExternalTurnServer before = row == null ? null : decode(row);
        if (row == null || before == null) {
            return missing();
        }
        Map<Field, String> values = new EnumMap<>(Field.class);
        values.putAll(before.values());
        values.putAll(changes);
        values.values().removeIf(String::isEmpty);
        return write(new ExternalTurnServer(id, values), row.version());
    }

    public CompletionStage<Void> delete(String id) {
        if (tables.get(TABLE, id) == null) {
            return missing();
        }
        return tables.commit(Change.of().delete(TABLE, id).build()).thenApply(done -> null);
    }

    /** Calls {@code changed}, which must not block, after each change. */
    public ListenerRegistration onChange(Runnable changed) {
        return tables.watch(TABLE, (before, after) -> changed.run());
    }

    private CompletionStage<ExternalTurnServer> write(ExternalTurnServer relay, long expected) {
        byte[] row = FORMAT.write(out -> {
            out.writeInt(relay.values().size());
            for (Map.Entry<Field, String> value : relay.values().entrySet()) {
                out.writeUTF(value.getKey().apiName());
                out.writeUTF(value.getValue());
            }
        });
        Change.Builder change = Change.of().put(TABLE, relay.id(), row, expected);
        if (expected == Change.ABSENT) {
            change.require(Precondition.Count.atMost(TABLE, "", MAX_SERVERS - 1L));
        }
        return tables.commit(change.build())
                .thenCompose(outcome -> outcome.applied()
                        ? CompletableFuture.completedFuture(relay)
                        : failed(ErrorCategory.BUSY, "the TURN server was changed concurrently; try again"));
    }

    /** Decodes a row and ignores fields that only a later version knows. */
    private static @Nullable ExternalTurnServer decode(Row row) {
        try {
            return FORMAT.read(row.value(), in -> {
                Map<Field, String> values = new EnumMap<>(Field.class);
                for (int left = in.readInt(); left > 0; left--) {
                    Field field = Field.of(in.readUTF());
                    String value = in.readUTF();
                    if (field != null) {
                        values.put(field, value);
                    }
                }
                return new ExternalTurnServer(row.key(), values);
            });
        } catch (UnreadableDataException unreadable) {
            log.warn("{}", unreadable.about("the row of the TURN server " + row.key()));
            return null;
        }
    }

    private static <T> CompletionStage<T> missing() {
        return failed(ErrorCategory.MISSING, "there is no TURN server with this id");
    }

    private static <T> CompletionStage<T> failed(ErrorCategory category, String message) {
        return CompletableFuture.failedFuture(new ConsoleException(category, message));
    }
}
