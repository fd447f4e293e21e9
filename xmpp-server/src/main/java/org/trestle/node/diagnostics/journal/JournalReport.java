package org.trestle.node.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.node.console.DurationText;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.diagnostics.journal.Timeline.Event;
import org.trestle.node.diagnostics.journal.Timeline.TermSummary;
import org.trestle.turn.journal.TerminalEscaper;

/** Formats the journal as text and JSON. */
final class JournalReport {
    private static final Fields<Event> EVENT = Fields.<Event>of()
            .with("at", Schema.TEXT, Event::at)
            .with("what", Schema.TEXT, Event::what)
            .with("about", Schema.TEXT, Event::about)
            .optional("why", Schema.TEXT, event -> word(event.why()))
            .optional("from", Schema.TEXT, Event::from)
            .optional("to", Schema.TEXT, Event::to)
            .optional("awayMillis", Schema.NUMBER, event -> millis(event.away()))
            .with("words", Schema.TEXT, JournalReport::words);

    private static final Fields<TermSummary> TERM = Fields.<TermSummary>of()
            .with("term", Schema.NUMBER, chapter -> chapter.term().term())
            .with("leader", Schema.TEXT, chapter -> chapter.term().name())
            .with("from", Schema.TEXT, chapter -> chapter.term().at())
            .optional("to", Schema.TEXT, TermSummary::to)
            .optional("ended", Schema.TEXT, chapter -> word(chapter.why()))
            .optional(
                    "endedWords",
                    Schema.TEXT,
                    chapter -> chapter.why() == null ? null : chapter.why().description())
            .optional("leaderlessMillis", Schema.NUMBER, chapter -> millis(chapter.gap()))
            .with("events", Schema.list(EVENT), TermSummary::events);

    /**
     * The history of the cluster.
     *
     * @param leads whether there is a leader now
     * @param silent the nodes that did not respond
     */
    record History(List<TermSummary> chapters, boolean leads, List<String> silent) {}

    static final Fields<History> HISTORY = Fields.<History>of()
            .with("terms", Schema.list(TERM), History::chapters)
            .with("leads", Schema.FLAG, History::leads)
            .with("silent", Schema.list(Schema.TEXT), History::silent)
            .withText(JournalReport::text);

    private static final Fields<TermEntry> ELECTION = Fields.<TermEntry>of()
            .with("at", Schema.TEXT, TermEntry::at)
            .with("term", Schema.NUMBER, TermEntry::term)
            .with("leader", Schema.TEXT, TermEntry::name)
            .optional("before", Schema.TEXT, TermEntry::before)
            .optional("silentMillis", Schema.NUMBER, term -> millis(silence(term)));

    static final Fields<List<TermEntry>> ELECTIONS =
            Fields.lines("elections", ELECTION, JournalReport::line, "no leader has been elected yet");

    private JournalReport() {}

    private static @Nullable Duration silence(TermEntry term) {
        return term.name().equals(term.before()) ? null : term.gap();
    }

    private static String line(TermEntry term) {
        Duration silence = silence(term);
        return second(term.at()) + "  term " + term.term() + "  " + term.name()
                + (term.before() == null ? "" : " after " + term.before())
                + (silence == null ? "" : ", which had been silent for " + silence.toMillis() + " ms");
    }

    private static @Nullable String word(@Nullable EndReason why) {
        return why == null ? null : why.id();
    }

    private static @Nullable Long millis(@Nullable Duration time) {
        return time == null ? null : time.toMillis();
    }

    private static Instant second(Instant at) {
        return at.truncatedTo(ChronoUnit.SECONDS);
    }

    private static String text(History story) {
        StringBuilder text = new StringBuilder();
        if (!story.leads()) {
            text.append("this node knows of no current leader\n");
        }
        for (TermSummary chapter : story.chapters()) {
            boolean leads = story.leads() && chapter.equals(story.chapters().get(0)) && chapter.to() == null;
            text.append(leads ? leads(chapter) : led(chapter)).append('\n');
            chapter.events()
                    .forEach(event -> text.append("  ")
                            .append(second(event.at()))
                            .append("  ")
                            .append(TerminalEscaper.of(words(event)))
                            .append('\n'));
        }
        if (story.chapters().isEmpty()) {
            text.append("no leader is recorded for that period\n");
        }
        if (!story.silent().isEmpty()) {
            text.append("Events known only to these nodes are missing, because they did not respond: ")
                    .append(story.silent().stream().map(TerminalEscaper::of).collect(Collectors.joining(", ")))
                    .append('\n');
        }
        return text.toString();
    }

    private static String leads(TermSummary chapter) {
        return "term " + chapter.term().term() + "  " + chapter.term().name() + " has led since "
                + second(chapter.term().at());
    }

    private static String led(TermSummary chapter) {
        Instant to = chapter.to();
        Duration gap = chapter.gap();
        return "term " + chapter.term().term() + "  " + chapter.term().name() + " led from "
                + second(chapter.term().at())
                + (to == null ? "" : " to " + second(to))
                + (chapter.why() == null ? "" : "; it " + chapter.why().description())
                + (gap == null ? "" : "; there was no leader for " + brief(gap));
    }

    private static String brief(Duration time) {
        return time.toMillis() < 1000 ? time.toMillis() + " ms" : DurationText.format(time);
    }

    private static String words(Event event) {
        Duration away = event.away();
        return switch (event.what()) {
            case "node-lost" ->
                event.about() + " "
                        + (event.why() == null ? "was lost" : event.why().description());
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
