package org.trestle.runtime.query;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;

/** Sends the same RPC to every member of the cluster, including this node, and collects the replies. Thread-safe. */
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

    /**
     * Returns a member's name. If another host has the same name, as clones of one image do, the node ID is appended so
     * that one reply does not overwrite the other.
     */
    public static String name(Peer member, List<Peer> members) {
        boolean shared = members.stream()
                .anyMatch(other ->
                        other.name().equals(member.name()) && !other.cluster().equals(member.cluster()));
        return shared ? member.name() + "-" + member.id().value() : member.name();
    }

    public CompletionStage<Replies> query(String subject) {
        return query(subject, "");
    }

    public CompletionStage<Replies> query(String subject, String parameter) {
        List<Peer> members = cluster.status().servers();
        CompletionStage<Map<String, List<List<String>>>> all = CompletableFuture.completedFuture(new LinkedHashMap<>());
        for (Peer member : members) {
            CompletionStage<Optional<List<List<String>>>> one = one(member, subject, parameter)
                    .thenApply(Optional::of)
                    .exceptionally(unresponsive -> Optional.empty());
            all = all.thenCombine(one, (rows, register) -> {
                register.ifPresent(reply -> rows.put(name(member, members), reply));
                return rows;
            });
        }
        return all.thenApply(rows -> new Replies(
                rows,
                members.stream()
                        .map(member -> name(member, members))
                        .filter(name -> !rows.containsKey(name))
                        .toList()));
    }

    private CompletionStage<List<List<String>>> one(Peer member, String subject, String parameter) {
        Function<String, CompletionStage<List<List<String>>>> own = localHandlers.get(subject);
        if (member.id().equals(cluster.self()) && own != null) {
            return own.apply(parameter);
        }
        long startNanos = nanos.getAsLong();
        return cluster.rpc()
                .call(member.id(), subject, parameter.getBytes(StandardCharsets.UTF_8))
                .thenApply(register -> {
                    onResponse.accept(member.name(), Duration.ofNanos(nanos.getAsLong() - startNanos));
                    return StringRowJsonCodec.decode(register);
                });
    }
}
