package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;

/** The commands {@code xmpp cluster journal}, {@code xmpp cluster incidents} and {@code xmpp cluster elections}. */
public final class JournalCommands implements Subsystem {
    /** The timeout of the commands, which is longer than the timeout for the response of a single node. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final int DEFAULT_LIMIT = 10;
    private static final int MAX_ELECTIONS = 200;

    private final Journal journal;
    private final Duration lease;

    /** @param lease how long the nodes keep serving without a leader */
    public JournalCommands(Journal journal, Duration lease) {
        this.lease = lease;
        this.journal = journal;
    }

    @Override
    public String name() {
        return "journal";
    }

    public static List<CommandDefinition<JournalCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp cluster journal",
                        "[--since TIME] [--limit COUNT]",
                        "shows the history of leaders, lost nodes and call bridge failovers",
                        JournalReport.HISTORY,
                        JournalCommands::history),
                CommandDefinition.readOnly(
                        "xmpp cluster incidents",
                        "[--since TIME] [--limit COUNT]",
                        "shows each incident with its cause, duration and effect on users",
                        JournalReport.INCIDENTS,
                        JournalCommands::incidents),
                CommandDefinition.readOnly(
                        "xmpp cluster elections",
                        "",
                        "shows the leader elections, the latest first",
                        JournalReport.ELECTIONS,
                        (commands, request) -> commands.elections()));
    }

    private JournalReport.History history(ConsoleRequest request) throws ConsoleException {
        Instant from = since(request);
        int max = limit(request);
        Journal.Collected collected = Await.done(journal.collect(), TIMEOUT);
        return new JournalReport.History(
                new Timeline(collected.entries()).summaries(from, max), journal.hasLeader(), collected.silent());
    }

    private JournalReport.Incidents incidents(ConsoleRequest request) throws ConsoleException {
        Instant from = since(request);
        int max = limit(request);
        Journal.Collected collected = Await.done(journal.collect(), TIMEOUT);
        IncidentFinder finder = new IncidentFinder(new Timeline(collected.entries()), journal.present(), lease);
        return new JournalReport.Incidents(finder.incidents(from, max), collected.silent());
    }

    private Instant since(ConsoleRequest request) throws ConsoleException {
        String since = request.option("--since");
        return since == null ? Instant.MIN : TimeArgument.parseInstant(since, journal.now());
    }

    private static int limit(ConsoleRequest request) throws ConsoleException {
        String limit = request.option("--limit");
        return limit != null
                ? number(limit)
                : request.option("--since") != null ? JournalStore.MAX_ENTRIES : DEFAULT_LIMIT;
    }

    private static int number(String text) throws ConsoleException {
        try {
            int number = Integer.parseInt(text);
            if (number > 0 && number <= JournalStore.MAX_ENTRIES) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a number; --limit takes 1 to " + JournalStore.MAX_ENTRIES, notANumber);
        }
        throw new ConsoleException("--limit takes 1 to " + JournalStore.MAX_ENTRIES + ", not " + text);
    }

    private List<LeaderElectionJournalEntry> elections() throws ConsoleException {
        return new Timeline(Await.done(journal.collect(), TIMEOUT).entries()).elections(MAX_ELECTIONS);
    }

    @Override
    public void start() {
        journal.begin();
    }

    @Override
    public void close() {
        journal.close();
    }
}
