package org.trestle.operations.sessions;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.server.ConnectedPeerInfo;

/**
 * Queries every node for its connections and refused logins. If a node does not respond, its connections are read from
 * the replicated session directory. Thread-safe.
 */
public final class SessionQuery {
    /** The maximum number of entries in a result. */
    public static final int MAX_RESULTS = 1000;

    private static final String SESSION_PAGE = "sessions.page";

    private static final String REFUSALS = "refusals";

    private final Cluster cluster;
    private final UnresponsiveNodeSessionLister entries;
    private final Supplier<Stream<ConnectedPeerInfo>> localConnections;
    private final LoginJournal journal;
    private final Executor executor;

    /**
     * Creates the query service and registers its RPC handlers.
     *
     * @param entries lists the connections of a node that does not respond, from the replicated session directory
     * @param localConnections supplies this node's connections
     * @param executor builds the replies to other nodes
     */
    public SessionQuery(
            Cluster cluster,
            UnresponsiveNodeSessionLister entries,
            Supplier<Stream<ConnectedPeerInfo>> localConnections,
            LoginJournal journal,
            Executor executor) {
        this.cluster = cluster;
        this.entries = entries;
        this.localConnections = localConnections;
        this.journal = journal;
        this.executor = executor;
        cluster.rpc().register(SESSION_PAGE, request -> replyAsync(this::sessionPage, request));
        cluster.rpc().register(REFUSALS, nothing -> replyAsync(this::refusals, nothing));
    }

    private CompletionStage<byte[]> replyAsync(Function<byte[], byte[]> answer, byte[] request) {
        try {
            return CompletableFuture.supplyAsync(() -> answer.apply(request), executor);
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.failedFuture(busy);
        }
    }

    private byte[] sessionPage(byte[] request) {
        List<String> fields = StringRowJsonCodec.decode(request).get(0);
        int limit = Math.min(Integer.parseInt(fields.get(2)), MAX_RESULTS);
        return encode(localPage("", fields.get(0), fields.get(1), limit));
    }

    private SessionPage localPage(String node, String filter, String after, int limit) {
        return SessionPage.select(
                localConnections
                        .get()
                        .filter(online -> contains(online.jid(), filter) || contains(online.address(), filter))
                        .map(online -> ConnectionInfo.of(node, online)),
                after,
                limit);
    }

    /** Builds the reply to a sessions RPC. The first row holds the total and the offset. */
    private static byte[] encode(SessionPage page) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(Long.toString(page.total()), Long.toString(page.offset())));
        page.found().forEach(connection -> rows.add(connection.row()));
        return StringRowJsonCodec.encode(rows);
    }

    private static SessionPage decode(Peer node, byte[] reply) {
        List<List<String>> rows = StringRowJsonCodec.decode(reply);
        List<String> counts = rows.get(0);
        return new SessionPage(
                Long.parseLong(counts.get(0)),
                Long.parseLong(counts.get(1)),
                rows.stream()
                        .skip(1)
                        .map(row -> ConnectionInfo.of(node.name(), row))
                        .toList(),
                List.of());
    }

    private byte[] refusals(byte[] request) {
        return StringRowJsonCodec.encode(
                journal.refusals().stream().map(RefusedLogins::row).toList());
    }

    static boolean contains(String text, String filter) {
        return text.toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT));
    }

    /**
     * Returns one page of the connections of all nodes.
     *
     * @param filter a substring of a JID or address, or the full name of a node; empty to match all
     * @param after the last JID of the previous page; empty for the first page
     * @param limit at most {@link #MAX_RESULTS}
     */
    public CompletionStage<SessionPage> connected(String filter, String after, int limit) {
        CompletionStage<SessionPage> all = CompletableFuture.completedFuture(SessionPage.EMPTY);
        for (Peer node : cluster.status().servers()) {
            all = all.thenCombine(
                    pageOf(node, node.name().equals(filter) ? "" : filter, after, limit),
                    (merged, page) -> merged.merge(page, limit));
        }
        return all;
    }

    private CompletionStage<SessionPage> pageOf(Peer node, String filter, String after, int limit) {
        if (node.id().equals(cluster.self())) {
            return CompletableFuture.completedFuture(localPage(node.name(), filter, after, limit));
        }
        byte[] request = StringRowJsonCodec.encode(List.of(List.of(filter, after, Integer.toString(limit))));
        return cluster.rpc()
                .call(node.id(), SESSION_PAGE, request)
                .thenApply(reply -> decode(node, reply))
                .exceptionallyAsync(
                        failure -> {
                            SessionPage page = SessionPage.select(entries.of(node, filter).stream(), after, limit);
                            return new SessionPage(page.total(), page.offset(), page.found(), List.of(node.name()));
                        },
                        executor);
    }

    /** Returns the refused logins and stanzas, the latest first. */
    public CompletionStage<ClusterQueryResult<RefusedLogins>> refused() {
        CompletionStage<ClusterQueryResult<RefusedLogins>> all =
                CompletableFuture.completedFuture(ClusterQueryResult.empty());
        for (Peer node : cluster.status().servers()) {
            all = all.thenCombine(refusalsOf(node), ClusterQueryResult::merge);
        }
        // Any guest can cause refused stanzas, so these are the first to be omitted.
        Comparator<RefusedLogins> loginsFirst =
                Comparator.comparing(refused -> refused.line().cause().equals(LoginJournal.OUT_OF_REACH));
        Comparator<RefusedLogins> byTime =
                Comparator.comparing(refused -> refused.line().last());
        return all.thenApply(results -> new ClusterQueryResult<>(
                results.total(),
                results.found().stream()
                        .sorted(loginsFirst.thenComparing(byTime.reversed()))
                        .limit(MAX_RESULTS)
                        .sorted(byTime.reversed())
                        .toList(),
                results.unresponsive()));
    }

    private CompletionStage<ClusterQueryResult<RefusedLogins>> refusalsOf(Peer node) {
        byte[] request = new byte[0];
        CompletionStage<byte[]> reply = node.id().equals(cluster.self())
                ? CompletableFuture.completedFuture(request).thenApply(this::refusals)
                : cluster.rpc().call(node.id(), REFUSALS, request);
        return reply.thenApply(StringRowJsonCodec::decode)
                .thenApply(rows -> new ClusterQueryResult<>(
                        rows.size(),
                        rows.stream()
                                .map(row -> RefusedLogins.of(node.name(), row))
                                .toList(),
                        List.of()))
                .exceptionally(failure -> new ClusterQueryResult<>(0, List.of(), List.of(node.name())));
    }
}
