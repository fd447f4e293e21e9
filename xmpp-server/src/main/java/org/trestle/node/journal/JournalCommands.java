package org.trestle.node.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Request;
import org.trestle.node.console.TimeWord;
import org.trestle.node.console.Verb;
import org.trestle.node.shell.ConsoleException;

/** The commands {@code xmpp cluster journal} and {@code xmpp cluster elections}. */
public final class JournalCommands implements Capability {
    /** Longer than the timeout for the response of a single node. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final int USUAL = 10;
    private static final int MOST_ELECTIONS = 200;

    private final Journal journal;

    public JournalCommands(Journal journal) {
        this.journal = journal;
    }

    @Override
    public String name() {
        return "journal";
    }

    @Override
    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<JournalCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.look(
                        "xmpp cluster journal",
                        "[--since TIME] [--limit COUNT]",
                        "shows the history of leaders, lost nodes and call bridge failovers",
                        JournalReport.STORY,
                        JournalCommands::story),
                CommandDefinition.look(
                        "xmpp cluster elections",
                        "",
                        "shows the leader elections, the latest first",
                        JournalReport.ELECTIONS,
                        (commands, request) -> commands.elections()));
    }

    private JournalReport.Story story(Request request) throws ConsoleException {
        String since = request.option("--since");
        String limit = request.option("--limit");
        Instant from = since == null ? Instant.MIN : TimeWord.moment(since, journal.now());
        int most = limit != null ? number(limit) : since != null ? Book.MOST : USUAL;
        Journal.Told told = Await.done(journal.ask(), PATIENCE);
        return new JournalReport.Story(
                new Timeline(told.entries()).chapters(from, most), journal.leads(), told.silent());
    }

    private static int number(String text) throws ConsoleException {
        try {
            int number = Integer.parseInt(text);
            if (number > 0 && number <= Book.MOST) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            throw new ConsoleException("\"" + text + "\" is not a number; --limit takes 1 to " + Book.MOST, notANumber);
        }
        throw new ConsoleException("--limit takes 1 to " + Book.MOST + ", not " + text);
    }

    private List<Term> elections() throws ConsoleException {
        List<Term> terms = new ArrayList<>(Await.done(journal.ask(), PATIENCE).entries().stream()
                .filter(Term.class::isInstance)
                .map(Term.class::cast)
                .toList());
        Collections.reverse(terms);
        return terms.stream().limit(MOST_ELECTIONS).toList();
    }

    @Override
    public void begin() {
        journal.begin();
    }

    @Override
    public void close() {
        journal.close();
    }
}
