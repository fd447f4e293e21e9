package org.trestle.node.people;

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
public final class Everyone {
    private final Cluster cluster;
    private final LongSupplier nanos;
    private final BiConsumer<String, Duration> answered;
    private final Map<String, Function<String, CompletionStage<List<List<String>>>>> here = new ConcurrentHashMap<>();

    /**
     * The collected replies.
     *
     * @param rows the replies by {@linkplain #name node name}, in member order
     * @param silent the names of the nodes that did not respond, or whose version does not support the RPC
     */
    public record Answers(Map<String, List<List<String>>> rows, List<String> silent) {}

    public Everyone(Cluster cluster) {
        this(cluster, System::nanoTime, (node, delay) -> {});
    }

    /**
     * Creates an instance that also reports response times.
     *
     * @param nanos a monotonic clock
     * @param answered receives the name and response time of each node that responds; must not block
     */
    public Everyone(Cluster cluster, LongSupplier nanos, BiConsumer<String, Duration> answered) {
        this.cluster = cluster;
        this.nanos = nanos;
        this.answered = answered;
    }

    /** Registers the local handler of an RPC without a parameter. {@code rows} must not block. */
    public void answer(String subject, Supplier<List<List<String>>> rows) {
        answer(subject, question -> CompletableFuture.completedFuture(rows.get()));
    }

    /** Registers the local handler of an RPC. {@code how} must not block. */
    public void answer(String subject, Function<String, CompletionStage<List<List<String>>>> how) {
        here.put(subject, how);
        cluster.questions()
                .answer(
                        subject,
                        question -> how.apply(new String(question, StandardCharsets.UTF_8))
                                .thenApply(TextRows::encode));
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

    public CompletionStage<Answers> ask(String subject) {
        return ask(subject, "");
    }

    public CompletionStage<Answers> ask(String subject, String question) {
        List<Peer> members = cluster.status().peers();
        CompletionStage<Map<String, List<List<String>>>> all = CompletableFuture.completedFuture(new LinkedHashMap<>());
        for (Peer member : members) {
            CompletionStage<Optional<List<List<String>>>> one =
                    one(member, subject, question).thenApply(Optional::of).exceptionally(silent -> Optional.empty());
            all = all.thenCombine(one, (rows, answer) -> {
                answer.ifPresent(told -> rows.put(name(member, members), told));
                return rows;
            });
        }
        return all.thenApply(rows -> new Answers(
                rows,
                members.stream()
                        .map(member -> name(member, members))
                        .filter(name -> !rows.containsKey(name))
                        .toList()));
    }

    private CompletionStage<List<List<String>>> one(Peer member, String subject, String question) {
        Function<String, CompletionStage<List<List<String>>>> own = here.get(subject);
        if (member.id().equals(cluster.self()) && own != null) {
            return own.apply(question);
        }
        long asked = nanos.getAsLong();
        return cluster.questions()
                .ask(member.id(), subject, question.getBytes(StandardCharsets.UTF_8))
                .thenApply(answer -> {
                    answered.accept(member.name(), Duration.ofNanos(nanos.getAsLong() - asked));
                    return TextRows.decode(answer);
                });
    }
}
