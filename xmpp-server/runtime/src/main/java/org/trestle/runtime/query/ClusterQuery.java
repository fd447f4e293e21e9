package org.trestle.runtime.query;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;

/** A {@link MemberQuery} to all servers, for the RPCs whose replies are rows of text. Thread-safe. */
public final class ClusterQuery {
    private final Cluster cluster;
    private final LongSupplier nanos;
    private final BiConsumer<String, Duration> onResponse;
    private final Map<String, Function<String, CompletionStage<List<List<String>>>>> localHandlers =
            new ConcurrentHashMap<>();

    /**
     * The collected replies.
     *
     * @param rows the replies by {@linkplain #name node name}, in member order
     * @param unresponsive the names of the nodes that did not respond, or whose version does not support the RPC
     */
    public record Replies(Map<String, List<List<String>>> rows, List<String> unresponsive) {}

    public ClusterQuery(Cluster cluster) {
        this(cluster, System::nanoTime, (node, delay) -> {});
    }

    /**
     * Creates an instance that also reports response times.
     *
     * @param nanos a monotonic clock
     * @param onResponse receives the name and response time of each node that responds; must not block
     */
    public ClusterQuery(Cluster cluster, LongSupplier nanos, BiConsumer<String, Duration> onResponse) {
        this.cluster = cluster;
        this.nanos = nanos;
        this.onResponse = onResponse;
    }

    /** Registers the local handler of an RPC without a parameter. {@code rows} must not block. */
    public void register(String subject, Supplier<List<List<String>>> rows) {
        register(subject, parameter -> CompletableFuture.completedFuture(rows.get()));
    }

    /** Registers the local handler of an RPC. {@code handler} must not block. */
    public void register(String subject, Function<String, CompletionStage<List<List<String>>>> handler) {
        localHandlers.put(subject, handler);
        cluster.rpc()
                .register(
                        subject,
                        parameter -> handler.apply(new String(parameter, StandardCharsets.UTF_8))
                                .thenApply(StringRowJsonCodec::encode));
    }

    /** Returns the key of a member's reply, which is its {@linkplain Peer#uniqueName unique name}. */
    public static String name(Peer member, List<Peer> members) {
        return member.uniqueName(members);
    }

    public CompletionStage<Replies> query(String subject) {
        return query(subject, "");
    }

    public CompletionStage<Replies> query(String subject, String parameter) {
        MemberView members = new MemberView(cluster.self(), cluster.status().servers());
        return MemberQuery.servers(members)
                .ask(node -> one(members, node, subject, parameter))
                .thenApply(replies -> {
                    Map<String, List<List<String>>> rows = new LinkedHashMap<>();
                    List<String> unresponsive = new ArrayList<>();
                    replies.answers(missing -> unresponsive.add(missing.name()))
                            .forEach(answer -> rows.put(answer.name(), answer.value()));
                    // A machine that has rejoined is listed twice until its former membership has been removed.
                    unresponsive.removeIf(rows::containsKey);
                    return new Replies(rows, List.copyOf(unresponsive));
                });
    }

    private CompletionStage<List<List<String>>> one(MemberView members, NodeId node, String subject, String parameter) {
        Function<String, CompletionStage<List<List<String>>>> own = localHandlers.get(subject);
        if (node.equals(members.self()) && own != null) {
            return own.apply(parameter);
        }
        long startNanos = nanos.getAsLong();
        return cluster.rpc()
                .call(node, subject, parameter.getBytes(StandardCharsets.UTF_8))
                .thenApply(reply -> {
                    members.all().stream()
                            .filter(member -> member.id().equals(node))
                            .forEach(member ->
                                    onResponse.accept(member.name(), Duration.ofNanos(nanos.getAsLong() - startNanos)));
                    return StringRowJsonCodec.decode(reply);
                });
    }
}
