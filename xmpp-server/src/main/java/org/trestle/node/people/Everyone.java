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

/** Asks each member of the cluster the same, this node among them. Any thread. */
public final class Everyone {
    private final Cluster cluster;
    private final LongSupplier nanos;
    private final BiConsumer<String, Duration> answered;
    private final Map<String, Function<String, CompletionStage<List<List<String>>>>> here = new ConcurrentHashMap<>();

    /**
     * What was answered.
     *
     * @param rows by the {@linkplain #name names} of the nodes, in the order of the members
     * @param silent the names of those that did not answer, or are of a version that does not know the question
     */
    public record Answers(Map<String, List<List<String>>> rows, List<String> silent) {}

    public Everyone(Cluster cluster) {
        this(cluster, System::nanoTime, (node, delay) -> {});
    }

    /**
     * Tells how long answers take, too.
     *
     * @param nanos a clock
     * @param answered is given the name of a node that has answered, and how long that took; must not block
     */
    public Everyone(Cluster cluster, LongSupplier nanos, BiConsumer<String, Duration> answered) {
        this.cluster = cluster;
        this.nanos = nanos;
        this.answered = answered;
    }

    /** @param rows must not block */
    public void answer(String subject, Supplier<List<List<String>>> rows) {
        answer(subject, question -> CompletableFuture.completedFuture(rows.get()));
    }

    /** @param how must not block */
    public void answer(String subject, Function<String, CompletionStage<List<List<String>>>> how) {
        here.put(subject, how);
        cluster.questions()
                .answer(
                        subject,
                        question -> how.apply(new String(question, StandardCharsets.UTF_8))
                                .thenApply(TextRows::encode));
    }

    /** With its id where another machine has the same name, as copies of one image do: no answer takes the place of another. */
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
