package org.trestle.node.journal;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.node.console.Ages;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.journal.Timeline.Chapter;
import org.trestle.node.journal.Timeline.Event;
import org.trestle.turn.journal.Printable;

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

    private static final Fields<Chapter> TERM = Fields.<Chapter>of()
            .with("term", Schema.NUMBER, chapter -> chapter.term().term())
            .with("leader", Schema.TEXT, chapter -> chapter.term().name())
            .with("from", Schema.TEXT, chapter -> chapter.term().at())
            .optional("to", Schema.TEXT, Chapter::to)
            .optional("ended", Schema.TEXT, chapter -> word(chapter.why()))
            .optional(
                    "endedWords",
                    Schema.TEXT,
                    chapter -> chapter.why() == null ? null : chapter.why().words())
            .optional("leaderlessMillis", Schema.NUMBER, chapter -> millis(chapter.gap()))
            .with("events", Schema.list(EVENT), Chapter::events);

    /**
     * The history of the cluster.
     *
     * @param leads whether there is a leader now
     * @param silent the nodes that did not respond
     */
    record Story(List<Chapter> chapters, boolean leads, List<String> silent) {}

    static final Fields<Story> STORY = Fields.<Story>of()
            .with("terms", Schema.list(TERM), Story::chapters)
            .with("leads", Schema.FLAG, Story::leads)
            .with("silent", Schema.list(Schema.TEXT), Story::silent)
            .said(JournalReport::text);

    private static final Fields<Term> ELECTION = Fields.<Term>of()
            .with("at", Schema.TEXT, Term::at)
            .with("term", Schema.NUMBER, Term::term)
            .with("leader", Schema.TEXT, Term::name)
            .optional("before", Schema.TEXT, Term::before)
            .optional("silentMillis", Schema.NUMBER, term -> millis(silence(term)));

    static final Fields<List<Term>> ELECTIONS =
            Fields.lines("elections", ELECTION, JournalReport::line, "no leader has been elected yet");

    private JournalReport() {}

    private static @Nullable Duration silence(Term term) {
        return term.name().equals(term.before()) ? null : term.gap();
    }

    private static String line(Term term) {
        Duration silence = silence(term);
        return second(term.at()) + "  term " + term.term() + "  " + term.name()
                + (term.before() == null ? "" : " after " + term.before())
                + (silence == null ? "" : ", which had been silent for " + silence.toMillis() + " ms");
    }

    private static @Nullable String word(@Nullable Reason why) {
        return why == null ? null : why.word();
    }

    private static @Nullable Long millis(@Nullable Duration time) {
        return time == null ? null : time.toMillis();
    }

    private static Instant second(Instant at) {
        return at.truncatedTo(ChronoUnit.SECONDS);
    }

    private static String text(Story story) {
        StringBuilder text = new StringBuilder();
        if (!story.leads()) {
            text.append("this node knows of no current leader\n");
        }
        for (Chapter chapter : story.chapters()) {
            boolean leads = story.leads() && chapter.equals(story.chapters().get(0)) && chapter.to() == null;
            text.append(leads ? leads(chapter) : led(chapter)).append('\n');
            chapter.events()
                    .forEach(event -> text.append("  ")
                            .append(second(event.at()))
                            .append("  ")
                            .append(Printable.of(words(event)))
                            .append('\n'));
        }
        if (story.chapters().isEmpty()) {
            text.append("no leader is recorded for that period\n");
        }
        if (!story.silent().isEmpty()) {
            text.append("Events known only to these nodes are missing, because they did not respond: ")
                    .append(story.silent().stream().map(Printable::of).collect(Collectors.joining(", ")))
                    .append('\n');
        }
        return text.toString();
    }

    private static String leads(Chapter chapter) {
        return "term " + chapter.term().term() + "  " + chapter.term().name() + " has led since "
                + second(chapter.term().at());
    }

    private static String led(Chapter chapter) {
        Instant to = chapter.to();
        Duration gap = chapter.gap();
        return "term " + chapter.term().term() + "  " + chapter.term().name() + " led from "
                + second(chapter.term().at())
                + (to == null ? "" : " to " + second(to))
                + (chapter.why() == null ? "" : "; it " + chapter.why().words())
                + (gap == null ? "" : "; there was no leader for " + brief(gap));
    }

    private static String brief(Duration time) {
        return time.toMillis() < 1000 ? time.toMillis() + " ms" : Ages.words(time);
    }

    private static String words(Event event) {
        Duration away = event.away();
        return switch (event.what()) {
            case "node-lost" ->
                event.about() + " "
                        + (event.why() == null ? "was lost" : event.why().words());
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
