package org.trestle.node.sessions;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.xmpp.server.OnlineEndpoint;

/**
 * Queries every node for its connections and refused logins. If a node does not respond, its connections are read from
 * the replicated session directory. Thread-safe.
 */
public final class SessionQuery {
    /** The maximum number of entries in a result. */
    public static final int MAX_RESULTS = 1000;

    private static final String SESSIONS = "sessions";
    private static final String REFUSALS = "refusals";
    private static final Comparator<ConnectionInfo> BY_JID = Comparator.comparing(ConnectionInfo::isBridge)
            .thenComparing(ConnectionInfo::jid)
            .thenComparing(ConnectionInfo::node);

    private final Cluster cluster;
    private final DirectorySessionLister entries;
    private final Supplier<Stream<OnlineEndpoint>> localConnections;
    private final LoginJournal journal;
    private final Executor executor;

    /**
     * Creates the query service and registers its RPC handlers.
     *
     * @param entries the fallback for nodes that do not respond
     * @param localConnections supplies this node's connections
     * @param executor builds the replies to other nodes
     */
    public SessionQuery(
            Cluster cluster,
            DirectorySessionLister entries,
            Supplier<Stream<OnlineEndpoint>> localConnections,
            LoginJournal journal,
            Executor executor) {
        this.cluster = cluster;
        this.entries = entries;
        this.localConnections = localConnections;
        this.journal = journal;
        this.executor = executor;
        cluster.rpc().register(SESSIONS, filter -> replyAsync(this::sessions, filter));
        cluster.rpc().register(REFUSALS, nothing -> replyAsync(this::refusals, nothing));
    }

    private CompletionStage<byte[]> replyAsync(Function<byte[], byte[]> answer, byte[] request) {
        try {
            return CompletableFuture.supplyAsync(() -> answer.apply(request), executor);
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.failedFuture(busy);
        }
    }

    /** Builds the reply to the sessions RPC. The first row holds the total number of matches. */
    private byte[] sessions(byte[] request) {
        String filter = new String(request, StandardCharsets.UTF_8);
        List<OnlineEndpoint> found = localConnections
                .get()
                .filter(online -> contains(online.jid(), filter) || contains(online.address(), filter))
                .sorted(Comparator.comparing(OnlineEndpoint::jid))
                .toList();
        List<List<String>> rows = new ArrayList<>(List.of(List.of(Integer.toString(found.size()))));
        found.stream().limit(MAX_RESULTS).map(ConnectionInfo::row).forEach(rows::add);
        return TextRows.encode(rows);
    }

    private byte[] refusals(byte[] request) {
        return TextRows.encode(
                journal.refusals().stream().map(RefusedLogins::row).toList());
    }

    static boolean contains(String text, String filter) {
        return text.toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT));
    }

    /**
     * Returns the connections: users sorted by JID, then call bridges.
     *
     * @param filter a substring of a JID or address, or the full name of a node; empty to match all
     */
    public CompletionStage<MergedResults<ConnectionInfo>> connected(String filter) {
        return queryAll(
                        SESSIONS,
                        node -> node.name().equals(filter) ? "" : filter,
                        (node, rows) -> new MergedResults<>(
                                Long.parseLong(rows.get(0).get(0)),
                                rows.stream()
                                        .skip(1)
                                        .map(row -> ConnectionInfo.of(node.name(), row))
                                        .toList(),
                                List.of()),
                        node -> entries.of(node, node.name().equals(filter) ? "" : filter))
                .thenApply(results -> new MergedResults<>(
                        results.total(),
                        results.found().stream()
                                .sorted(BY_JID)
                                .limit(MAX_RESULTS)
                                .toList(),
                        results.unresponsive()));
    }

    /** Returns the refused logins, the latest first. */
    public CompletionStage<MergedResults<RefusedLogins>> refused() {
        return queryAll(
                        REFUSALS,
                        node -> "",
                        (node, rows) -> new MergedResults<>(
                                rows.size(),
                                rows.stream()
                                        .map(row -> RefusedLogins.of(node.name(), row))
                                        .toList(),
                                List.of()),
                        node -> MergedResults.empty())
                .thenApply(results -> new MergedResults<>(
                        results.total(),
                        results.found().stream()
                                .sorted(Comparator.comparing((RefusedLogins refused) ->
                                                refused.line().last())
                                        .reversed())
                                .limit(MAX_RESULTS)
                                .toList(),
                        results.unresponsive()));
    }

    /**
     * Queries all nodes and merges their replies.
     *
     * @param fallback supplies the result for a node that does not respond
     */
    private <T> CompletionStage<MergedResults<T>> queryAll(
            String subject,
            Function<Peer, String> request,
            BiFunction<Peer, List<List<String>>, MergedResults<T>> read,
            Function<Peer, MergedResults<T>> fallback) {
        CompletionStage<MergedResults<T>> all = CompletableFuture.completedFuture(MergedResults.empty());
        for (Peer node : cluster.status().peers()) {
            byte[] asked = request.apply(node).getBytes(StandardCharsets.UTF_8);
            CompletionStage<MergedResults<T>> results = answer(node, subject, asked)
                    .thenApply(bytes -> read.apply(node, TextRows.decode(bytes)))
                    .exceptionally(silent ->
                            fallback.apply(node).merge(new MergedResults<>(0, List.of(), List.of(node.name()))));
            all = all.thenCombine(results, MergedResults::merge);
        }
        return all;
    }

    private CompletionStage<byte[]> answer(Peer node, String subject, byte[] request) {
        if (!node.id().equals(cluster.self())) {
            return cluster.rpc().call(node.id(), subject, request);
        }
        return CompletableFuture.completedFuture(request)
                .thenApply(subject.equals(SESSIONS) ? this::sessions : this::refusals);
    }
}
