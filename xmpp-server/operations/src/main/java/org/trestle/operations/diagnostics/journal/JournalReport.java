package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.diagnostics.journal.Timeline.Event;
import org.trestle.operations.diagnostics.journal.Timeline.TermSummary;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/** Formats the journal as text and JSON. */
final class JournalReport {
    private static final OutputFields<Event> EVENT = OutputFields.<Event>of()
            .with("at", OutputSchema.TEXT, Event::at)
            .with("what", OutputSchema.TEXT, Event::type)
            .with("about", OutputSchema.TEXT, Event::about)
            .optional("why", OutputSchema.TEXT, event -> word(event.reason()))
            .optional("from", OutputSchema.TEXT, Event::from)
            .optional("to", OutputSchema.TEXT, Event::to)
            .optional("awayMillis", OutputSchema.NUMBER, event -> millis(event.outage()))
            .with("words", OutputSchema.TEXT, JournalReport::describe);

    private static final OutputFields<TermSummary> TERM = OutputFields.<TermSummary>of()
            .with("term", OutputSchema.NUMBER, summary -> summary.term().term())
            .with("leader", OutputSchema.TEXT, summary -> summary.term().name())
            .with("from", OutputSchema.TEXT, summary -> summary.term().at())
            .optional("to", OutputSchema.TEXT, TermSummary::to)
            .optional("ended", OutputSchema.TEXT, summary -> word(summary.reason()))
            .optional(
                    "endedWords",
                    OutputSchema.TEXT,
                    summary ->
                            summary.reason() == null ? null : summary.reason().description())
            .optional("leaderlessMillis", OutputSchema.NUMBER, summary -> millis(summary.gap()))
            .with("events", OutputSchema.list(EVENT), TermSummary::events);

    /**
     * The history of the cluster, as a list of Raft terms with their events.
     *
     * @param leads whether the cluster currently has a leader
     * @param silent the nodes that did not respond
     */
    record History(List<TermSummary> chapters, boolean leads, List<String> silent) {}

    static final OutputFields<History> HISTORY = OutputFields.<History>of()
            .with("terms", OutputSchema.list(TERM), History::chapters)
            .with("leads", OutputSchema.FLAG, History::leads)
            .with("silent", OutputSchema.list(OutputSchema.TEXT), History::silent)
            .withText(JournalReport::text);

    private static final OutputFields<LeaderElectionJournalEntry> ELECTION =
            OutputFields.<LeaderElectionJournalEntry>of()
                    .with("at", OutputSchema.TEXT, LeaderElectionJournalEntry::at)
                    .with("term", OutputSchema.NUMBER, LeaderElectionJournalEntry::term)
                    .with("leader", OutputSchema.TEXT, LeaderElectionJournalEntry::name)
                    .optional("before", OutputSchema.TEXT, LeaderElectionJournalEntry::before)
                    .optional("silentMillis", OutputSchema.NUMBER, term -> millis(silence(term)));

    static final OutputFields<List<LeaderElectionJournalEntry>> ELECTIONS =
            OutputFields.lines("elections", ELECTION, JournalReport::line, "no leader has been elected yet");

    private JournalReport() {}

    private static @Nullable Duration silence(LeaderElectionJournalEntry term) {
        return term.name().equals(term.before()) ? null : term.gap();
    }

    private static String line(LeaderElectionJournalEntry term) {
        Duration silence = silence(term);
        return second(term.at()) + "  term " + term.term() + "  " + term.name()
                + (term.before() == null ? "" : " after " + term.before())
                + (silence == null ? "" : ", which had been silent for " + silence.toMillis() + " ms");
    }

    private static @Nullable String word(@Nullable StepDownOrOutageReason reason) {
        return reason == null ? null : reason.id();
    }

    private static @Nullable Long millis(@Nullable Duration time) {
        return time == null ? null : time.toMillis();
    }

    private static Instant second(Instant at) {
        return at.truncatedTo(ChronoUnit.SECONDS);
    }

    private static String text(History history) {
        StringBuilder text = new StringBuilder();
        if (!history.leads()) {
            text.append("this node knows of no current leader\n");
        }
        for (TermSummary summary : history.chapters()) {
            boolean leads = history.leads() && summary.equals(history.chapters().get(0)) && summary.to() == null;
            text.append(leads ? leads(summary) : formatPastTerm(summary)).append('\n');
            summary.events()
                    .forEach(event -> text.append("  ")
                            .append(second(event.at()))
                            .append("  ")
                            .append(TerminalEscaper.of(describe(event)))
                            .append('\n'));
        }
        if (history.chapters().isEmpty()) {
            text.append("no leader is recorded for that period\n");
        }
        if (!history.silent().isEmpty()) {
            text.append("Events known only to these nodes are missing, because they did not respond: ")
                    .append(history.silent().stream().map(TerminalEscaper::of).collect(Collectors.joining(", ")))
                    .append('\n');
        }
        return text.toString();
    }

    private static String leads(TermSummary summary) {
        return "term " + summary.term().term() + "  " + summary.term().name() + " has led since "
                + second(summary.term().at());
    }

    private static String formatPastTerm(TermSummary summary) {
        Instant to = summary.to();
        Duration gap = summary.gap();
        return "term " + summary.term().term() + "  " + summary.term().name() + " led from "
                + second(summary.term().at())
                + (to == null ? "" : " to " + second(to))
                + (summary.reason() == null ? "" : "; it " + summary.reason().description())
                + (gap == null ? "" : "; there was no leader for " + brief(gap));
    }

    private static String brief(Duration time) {
        return time.toMillis() < 1000 ? time.toMillis() + " ms" : DurationText.format(time);
    }

    private static String describe(Event event) {
        Duration away = event.outage();
        return switch (event.type()) {
            case "node-lost" ->
                event.about() + " "
                        + (event.reason() == null ? "was lost" : event.reason().description());
            case "node-back" -> event.about() + " is back" + (away == null ? "" : " after " + brief(away));
            case "node-new" -> event.about() + " started serving";
            case "bridge-lost" ->
                event.about() + " lost its connection to " + event.from() + " and has not reconnected";
            default ->
                event.about()
                        + (String.valueOf(event.from()).equals(event.to())
                                ? " is back on " + event.to()
                                : " moved from " + event.from() + " to " + event.to())
                        + (away == null || away.isZero() ? "" : ", after " + brief(away) + " without a connection");
        };
    }
}
