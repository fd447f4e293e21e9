package org.trestle.node.turn;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.Request;
import org.trestle.node.people.Everyone;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.RefusalLine;
import org.trestle.turn.journal.RelayJournal;
import org.trestle.turn.relay.Refusal;

/** Collects the refusals of the relays on all nodes, because a client may use any of them. Thread-safe. */
public final class RelayRefusals {
    private static final String SUBJECT = "turn.refusals";

    /** The overall timeout, which exceeds the timeout for a single node. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Everyone everyone;

    /**
     * The refusals of one relay with one cause and one client address.
     *
     * @param line the summary, whose cause is the machine-readable label
     */
    record Told(String node, int code, RefusalLine<String> line) {}

    public RelayRefusals(RelayJournal journal, Cluster cluster) {
        this.everyone = new Everyone(cluster);
        everyone.answer(
                SUBJECT,
                () -> journal.refusals().stream().map(RelayRefusals::row).toList());
    }

    /** Returns the refusals, most recent first. */
    List<Told> all(Request request) throws ConsoleException {
        Everyone.Answers answers = Await.done(everyone.ask(SUBJECT), PATIENCE);
        answers.silent()
                .forEach(name -> request.progress(name + " does not answer: its relay's refusals are not shown"));
        return answers.rows().entrySet().stream()
                .flatMap(node -> node.getValue().stream().map(row -> told(node.getKey(), row)))
                .sorted(Comparator.comparing((Told told) -> told.line().last()).reversed())
                .toList();
    }

    private static List<String> row(RefusalLine<Refusal> line) {
        @Nullable String username = line.username();
        return List.of(
                RelayJournal.word(line.cause()),
                Integer.toString(line.cause().code().number()),
                line.address(),
                username == null ? "" : username,
                line.detail(),
                Long.toString(line.count()),
                line.first().toString(),
                line.last().toString());
    }

    private static Told told(String node, List<String> row) {
        String username = row.get(3);
        return new Told(
                node,
                Integer.parseInt(row.get(1)),
                new RefusalLine<>(
                        row.get(0),
                        row.get(2),
                        username.isEmpty() ? null : username,
                        row.get(4),
                        Long.parseLong(row.get(5)),
                        Instant.parse(row.get(6)),
                        Instant.parse(row.get(7))));
    }
}
