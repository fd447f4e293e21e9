package org.trestle.operations.sessions;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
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

    private static SessionPage decode(String node, byte[] reply) {
        List<List<String>> rows = StringRowJsonCodec.decode(reply);
        List<String> counts = rows.get(0);
        return new SessionPage(
                Long.parseLong(counts.get(0)),
                Long.parseLong(counts.get(1)),
                rows.stream().skip(1).map(row -> ConnectionInfo.of(node, row)).toList(),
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
        List<Peer> servers = cluster.status().servers();
        Map<NodeId, Peer> byId = servers.stream().collect(Collectors.toMap(Peer::id, Function.identity()));
        Function<NodeId, Peer> peer = node -> Objects.requireNonNull(byId.get(node));
        return MemberQuery.servers(new MemberView(cluster.self(), servers))
                .ask(node -> pageOf(peer.apply(node), filter, after, limit)
                        .exceptionallyAsync(
                                failure -> pageFromDirectory(peer.apply(node), filter, after, limit), executor))
                .thenApply(replies -> replies
                        .map(
                                MemberReplies.Answer::value,
                                missing -> new SessionPage(0, 0, List.of(), List.of(missing.name())))
                        .stream()
                        .reduce(SessionPage.EMPTY, (merged, page) -> merged.merge(page, limit)));
    }

    private static String filterFor(Peer node, String filter) {
        return node.name().equals(filter) ? "" : filter;
    }

    private CompletionStage<SessionPage> pageOf(Peer node, String filter, String after, int limit) {
        if (node.id().equals(cluster.self())) {
            return CompletableFuture.completedFuture(localPage(node.name(), filterFor(node, filter), after, limit));
        }
        byte[] request =
                StringRowJsonCodec.encode(List.of(List.of(filterFor(node, filter), after, Integer.toString(limit))));
        return cluster.rpc().call(node.id(), SESSION_PAGE, request).thenApply(reply -> decode(node.name(), reply));
    }

    private SessionPage pageFromDirectory(Peer node, String filter, String after, int limit) {
        SessionPage page = SessionPage.select(entries.of(node, filterFor(node, filter)).stream(), after, limit);
        return new SessionPage(page.total(), page.offset(), page.found(), List.of(node.name()));
    }

    /** Returns the refused logins and stanzas, the latest first. */
    public CompletionStage<ClusterQueryResult<RefusedLogins>> refused() {
        // Any guest can cause refused stanzas, so these are the first to be omitted.
        Comparator<RefusedLogins> loginsFirst =
                Comparator.comparing(refused -> refused.line().cause().equals(LoginJournal.OUT_OF_REACH));
        Comparator<RefusedLogins> byTime =
                Comparator.comparing(refused -> refused.line().last());
        return MemberQuery.servers(cluster.members()).ask(this::refusalsOf).thenApply(replies -> {
            List<String> unresponsive = new ArrayList<>();
            List<RefusedLogins> all = replies.answers(missing -> unresponsive.add(missing.name())).stream()
                    .flatMap(answer -> answer.value().stream().map(row -> RefusedLogins.of(answer.name(), row)))
                    .toList();
            return new ClusterQueryResult<>(
                    all.size(),
                    all.stream()
                            .sorted(loginsFirst.thenComparing(byTime.reversed()))
                            .limit(MAX_RESULTS)
                            .sorted(byTime.reversed())
                            .toList(),
                    List.copyOf(unresponsive));
        });
    }

    private CompletionStage<List<List<String>>> refusalsOf(NodeId node) {
        byte[] request = new byte[0];
        CompletionStage<byte[]> reply = node.equals(cluster.self())
                ? CompletableFuture.completedFuture(refusals(request))
                : cluster.rpc().call(node, REFUSALS, request);
        return reply.thenApply(StringRowJsonCodec::decode);
    }
}
