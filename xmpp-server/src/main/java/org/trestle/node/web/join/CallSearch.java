package org.trestle.node.web.join;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.Questions;
import org.trestle.node.people.TextRows;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.xml.Element;

/** Finds the call bridge that hosts a call. Each node queries the bridges that are connected to it. Thread-safe. */
public final class CallSearch {
    private static final String SUBJECT = "calls";

    private final Questions questions;
    private final Supplier<ClusterStatus> status;
    private final Bridges here;

    /**
     * The call bridges connected to this node.
     *
     * @param connected supplies their domains
     * @param ask sends an IQ request from the server to one of them
     */
    public record Bridges(
            Supplier<List<DomainJid>> connected, BiFunction<DomainJid, Element, CompletionStage<Iq>> ask) {}

    public CallSearch(Questions questions, Supplier<ClusterStatus> status, Bridges here) {
        this.questions = questions;
        this.status = status;
        this.here = here;
        questions.answer(
                SUBJECT,
                question -> askHere(CallQuestion.of(TextRows.decode(question).get(0)))
                        .thenApply(answers -> TextRows.encode(
                                answers.stream().map(BridgeAnswer::row).toList())));
    }

    /**
     * Returns all responses in order of precedence. It never fails: a missing response is included as {@code SILENT}.
     */
    CompletionStage<List<BridgeAnswer>> ask(CallQuestion question) {
        byte[] asked = TextRows.encode(List.of(question.row()));
        List<CompletionStage<List<BridgeAnswer>>> nodes = new ArrayList<>();
        ClusterStatus now = status.get();
        for (Peer node : now.peers()) {
            if (!node.up()) {
                continue; // Its call bridges reconnect to another node.
            }
            nodes.add(
                    node.id().equals(now.self())
                            ? askHere(question)
                            : questions
                                    .ask(node.id(), SUBJECT, asked)
                                    .thenApply(rows -> TextRows.decode(rows).stream()
                                            .map(BridgeAnswer::of)
                                            .toList())
                                    .exceptionally(silent -> List.of(BridgeAnswer.silent(node.name(), words(silent)))));
        }
        return all(nodes)
                .thenApply(answers -> answers.stream()
                        .flatMap(List::stream)
                        .sorted(Comparator.comparing(BridgeAnswer::kind))
                        .toList());
    }

    private CompletionStage<List<BridgeAnswer>> askHere(CallQuestion question) {
        return all(here.connected().get().stream()
                .map(bridge -> here.ask()
                        .apply(bridge, question.element(bridge))
                        .thenApply(answer -> BridgeAnswer.of(bridge, answer))
                        .exceptionally(silent -> BridgeAnswer.silent(bridge.domain(), words(silent))))
                .toList());
    }

    private static String words(Throwable failure) {
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        return cause.getMessage() == null ? cause.toString() : cause.getMessage();
    }

    private static <T> CompletionStage<List<T>> all(List<CompletionStage<T>> stages) {
        CompletionStage<List<T>> all = CompletableFuture.completedFuture(List.of());
        for (CompletionStage<T> stage : stages) {
            all = all.thenCombine(stage, (before, one) -> {
                List<T> more = new ArrayList<>(before);
                more.add(one);
                return more;
            });
        }
        return all;
    }
}
