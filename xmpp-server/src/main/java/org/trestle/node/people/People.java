package org.trestle.node.people;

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
import org.trestle.xmpp.server.Online;

/**
 * Queries every node for its connections and refused logins. If a node does not respond, its connections are read from
 * the replicated session directory. Thread-safe.
 */
public final class People {
    /** The maximum number of entries in a result. */
    public static final int MOST = 1000;

    private static final String SESSIONS = "sessions";
    private static final String REFUSALS = "refusals";
    private static final Comparator<Person> BY_ADDRESS =
            Comparator.comparing(Person::isBridge).thenComparing(Person::jid).thenComparing(Person::node);

    private final Cluster cluster;
    private final Entries entries;
    private final Supplier<Stream<Online>> here;
    private final LoginJournal journal;
    private final Executor executor;

    /**
     * Creates the query service and registers its RPC handlers.
     *
     * @param entries the fallback for nodes that do not respond
     * @param here supplies this node's connections
     * @param executor builds the replies to other nodes
     */
    public People(
            Cluster cluster, Entries entries, Supplier<Stream<Online>> here, LoginJournal journal, Executor executor) {
        this.cluster = cluster;
        this.entries = entries;
        this.here = here;
        this.journal = journal;
        this.executor = executor;
        cluster.questions().answer(SESSIONS, part -> soon(this::sessions, part));
        cluster.questions().answer(REFUSALS, nothing -> soon(this::refusals, nothing));
    }

    private CompletionStage<byte[]> soon(Function<byte[], byte[]> answer, byte[] question) {
        try {
            return CompletableFuture.supplyAsync(() -> answer.apply(question), executor);
        } catch (RejectedExecutionException busy) {
            return CompletableFuture.failedFuture(busy);
        }
    }

    /** Builds the reply to the sessions RPC. The first row holds the total number of matches. */
    private byte[] sessions(byte[] question) {
        String part = new String(question, StandardCharsets.UTF_8);
        List<Online> found = here.get()
                .filter(online -> contains(online.jid(), part) || contains(online.address(), part))
                .sorted(Comparator.comparing(Online::jid))
                .toList();
        List<List<String>> rows = new ArrayList<>(List.of(List.of(Integer.toString(found.size()))));
        found.stream().limit(MOST).map(Person::row).forEach(rows::add);
        return TextRows.encode(rows);
    }

    private byte[] refusals(byte[] question) {
        return TextRows.encode(
                journal.refusals().stream().map(RefusedLogins::row).toList());
    }

    static boolean contains(String text, String part) {
        return text.toLowerCase(Locale.ROOT).contains(part.toLowerCase(Locale.ROOT));
    }

    /**
     * Returns the connections: users sorted by JID, then call bridges.
     *
     * @param part a substring of a JID or address, or the full name of a node; empty to match all
     */
    public CompletionStage<Heard<Person>> connected(String part) {
        return ask(
                        SESSIONS,
                        node -> node.name().equals(part) ? "" : part,
                        (node, rows) -> new Heard<>(
                                Long.parseLong(rows.get(0).get(0)),
                                rows.stream()
                                        .skip(1)
                                        .map(row -> Person.of(node.name(), row))
                                        .toList(),
                                List.of()),
                        node -> entries.of(node, node.name().equals(part) ? "" : part))
                .thenApply(heard -> new Heard<>(
                        heard.total(),
                        heard.found().stream().sorted(BY_ADDRESS).limit(MOST).toList(),
                        heard.silent()));
    }

    /** Returns the refused logins, the latest first. */
    public CompletionStage<Heard<RefusedLogins>> refused() {
        return ask(
                        REFUSALS,
                        node -> "",
                        (node, rows) -> new Heard<>(
                                rows.size(),
                                rows.stream()
                                        .map(row -> RefusedLogins.of(node.name(), row))
                                        .toList(),
                                List.of()),
                        node -> Heard.nothing())
                .thenApply(heard -> new Heard<>(
                        heard.total(),
                        heard.found().stream()
                                .sorted(Comparator.comparing((RefusedLogins refused) ->
                                                refused.line().last())
                                        .reversed())
                                .limit(MOST)
                                .toList(),
                        heard.silent()));
    }

    /**
     * Queries all nodes and merges their replies.
     *
     * @param otherwise supplies the result for a node that does not respond
     */
    private <T> CompletionStage<Heard<T>> ask(
            String subject,
            Function<Peer, String> question,
            BiFunction<Peer, List<List<String>>, Heard<T>> read,
            Function<Peer, Heard<T>> otherwise) {
        CompletionStage<Heard<T>> all = CompletableFuture.completedFuture(Heard.nothing());
        for (Peer node : cluster.status().peers()) {
            byte[] asked = question.apply(node).getBytes(StandardCharsets.UTF_8);
            CompletionStage<Heard<T>> heard = answer(node, subject, asked)
                    .thenApply(bytes -> read.apply(node, TextRows.decode(bytes)))
                    .exceptionally(
                            silent -> otherwise.apply(node).and(new Heard<>(0, List.of(), List.of(node.name()))));
            all = all.thenCombine(heard, Heard::and);
        }
        return all;
    }

    private CompletionStage<byte[]> answer(Peer node, String subject, byte[] question) {
        if (!node.id().equals(cluster.self())) {
            return cluster.questions().ask(node.id(), subject, question);
        }
        return CompletableFuture.completedFuture(question)
                .thenApply(subject.equals(SESSIONS) ? this::sessions : this::refusals);
    }
}
