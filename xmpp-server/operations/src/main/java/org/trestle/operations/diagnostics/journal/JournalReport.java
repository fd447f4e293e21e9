package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.diagnostics.journal.Timeline.Event;
import org.trestle.operations.diagnostics.journal.Timeline.TermSummary;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/** Formats the journal as text and JSON. */
final class JournalReport {
    /** The events of an incident list the others. */
    private static final int MAX_ENDS_IN_EFFECT = 5;

    private static final OutputFields<Event> EVENT =
            OutputFields.of(fields -> fields.with("at", OutputSchema.TEXT, Event::at)
                    .with("what", OutputSchema.TEXT, Event::type)
                    .with("about", OutputSchema.TEXT, Event::about)
                    .optional("why", OutputSchema.TEXT, event -> word(event.reason()))
                    .optional("from", OutputSchema.TEXT, Event::from)
                    .optional("to", OutputSchema.TEXT, Event::to)
                    .optional("awayMillis", OutputSchema.NUMBER, event -> millis(event.outage()))
                    .optional("endedCalls", EndedCalls.FIELDS, Event::ended)
                    .with("words", OutputSchema.TEXT, JournalReport::describe));

    private static final OutputFields<TermSummary> TERM = OutputFields.of(fields -> fields.with(
                    "term", OutputSchema.NUMBER, summary -> summary.term().term())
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
            .with("events", OutputSchema.list(EVENT), TermSummary::events));

    /**
     * The history of the cluster, as a list of Raft terms with their events.
     *
     * @param leads whether the cluster currently has a leader
     * @param silent the nodes that did not respond
     */
    record History(List<TermSummary> chapters, boolean leads, List<String> silent) {}

    static final OutputFields<History> HISTORY =
            OutputFields.of(fields -> fields.with("terms", OutputSchema.list(TERM), History::chapters)
                    .with("leads", OutputSchema.FLAG, History::leads)
                    .with("silent", OutputSchema.list(OutputSchema.TEXT), History::silent)
                    .withText(JournalReport::text));

    private static final OutputFields<LeaderElectionJournalEntry> ELECTION =
            OutputFields.of(fields -> fields.with("at", OutputSchema.TEXT, LeaderElectionJournalEntry::at)
                    .with("term", OutputSchema.NUMBER, LeaderElectionJournalEntry::term)
                    .with("leader", OutputSchema.TEXT, LeaderElectionJournalEntry::name)
                    .optional("before", OutputSchema.TEXT, LeaderElectionJournalEntry::before)
                    .optional("silentMillis", OutputSchema.NUMBER, term -> millis(silence(term))));

    static final OutputFields<List<LeaderElectionJournalEntry>> ELECTIONS =
            OutputFields.lines("elections", ELECTION, JournalReport::line, "no leader has been elected yet");

    private static final OutputFields<Incident> INCIDENT = OutputFields.of(fields -> fields.with(
                    "from", OutputSchema.TEXT, Incident::from)
            .optional("durationMillis", OutputSchema.NUMBER, incident -> millis(incident.duration()))
            .with("ongoing", OutputSchema.FLAG, Incident::ongoing)
            .with("cause", EVENT, Incident::cause)
            .with("effect", OutputSchema.TEXT, incident -> incident.effect().id())
            .with(
                    "outageMillis",
                    OutputSchema.NUMBER,
                    incident -> incident.outage().toMillis())
            .with(
                    "leaderlessMillis",
                    OutputSchema.NUMBER,
                    incident -> incident.leaderless().toMillis())
            .with("nodes", OutputSchema.list(OutputSchema.TEXT), Incident::nodes)
            .with("events", OutputSchema.list(EVENT), Incident::events));

    /** The incidents, the latest first, and the nodes that did not respond. */
    record Incidents(List<Incident> incidents, List<String> silent) {}

    static final OutputFields<Incidents> INCIDENTS =
            OutputFields.of(fields -> fields.with("incidents", OutputSchema.list(INCIDENT), Incidents::incidents)
                    .with("silent", OutputSchema.list(OutputSchema.TEXT), Incidents::silent)
                    .withText(JournalReport::formatIncidents));

    private JournalReport() {}

    private static String formatIncidents(Incidents report) {
        StringBuilder text = new StringBuilder(report.incidents().isEmpty() ? "no incident is recorded\n" : "");
        for (Incident incident : report.incidents()) {
            Duration duration = incident.duration();
            text.append(second(incident.from()) + "  " + TerminalEscaper.of(describe(incident.cause())))
                    .append("\n  Duration: " + (duration == null ? "until a node was removed" : brief(duration)))
                    .append(incident.ongoing() ? " so far" : "")
                    .append(
                            incident.leaderless().isZero()
                                    ? ""
                                    : ", with " + brief(incident.leaderless()) + " without a leader")
                    .append("\n  Effect: " + TerminalEscaper.of(effect(incident)) + "\n");
            appendEvents(text, incident.events());
        }
        return text + silentNodes(report.silent());
    }

    private static String effect(Incident incident) {
        List<String> effects = new ArrayList<>();
        String reconnected = "any clients of " + String.join(", ", incident.nodes()) + " had to reconnect";
        incident.endedCalls().stream()
                .limit(MAX_ENDS_IN_EFFECT)
                .forEach(ended -> effects.add(ended.count(" of " + ended.bridge())));
        if (incident.endedCalls().size() > MAX_ENDS_IN_EFFECT) {
            effects.add("further calls ended");
        }
        effects.addAll(
                switch (incident.effect()) {
                    case NO_QUORUM -> List.of("this node refuses users and call bridges");
                    case OUTAGE -> List.of("no node served users or call bridges for " + brief(incident.outage()));
                    case CALLS_ENDED -> incident.nodes().isEmpty() ? List.of() : List.of(reconnected);
                    case FAILOVER -> List.of("the cluster kept serving", reconnected);
                    case NONE -> List.of("no client was disconnected");
                });
        return String.join("; ", effects);
    }

    private static void appendEvents(StringBuilder text, List<Event> events) {
        events.forEach(
                event -> text.append("  " + second(event.at()) + "  " + TerminalEscaper.of(describe(event)) + "\n"));
    }

    private static String silentNodes(List<String> names) {
        return names.isEmpty()
                ? ""
                : "Events known only to these nodes are missing, because they did not respond: "
                        + TerminalEscaper.of(String.join(", ", names)) + "\n";
    }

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
            appendEvents(text, summary.events());
        }
        if (history.chapters().isEmpty()) {
            text.append("no leader is recorded for that period\n");
        }
        return text + silentNodes(history.silent());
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

    static String describe(Event event) {
        EndedCalls ended = event.ended();
        if (ended != null) {
            return ended.describe();
        }
        Duration away = event.outage();
        return switch (event.type()) {
            case "leader-elected" -> event.about() + " became the leader";
            case "node-lost", "leader-lost" ->
                event.about() + " "
                        + (event.reason() == null ? "was lost" : event.reason().description());
            case "node-back" -> event.about() + " is back" + (away == null ? "" : " after " + brief(away));
            case "node-new" -> event.about() + " started serving";
            case "node-drained" -> event.about() + " was drained";
            case "bridge-spare-lost" ->
                event.about() + " lost its spare connection to " + event.from() + " and stays on " + event.to();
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
