package org.trestle.operations.syslog;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.logs.LogLine;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that search, page through and follow this node's recent log lines. */
final class LogViewCommands {
    private static final int PAGE_LINES = 40;
    private static final int DEFAULT_TAIL_LINES = 10;
    private static final Duration DAY = Duration.ofDays(1);
    /**
     * How long {@code syslog follow} runs by default when a script calls it. The time is short because a script
     * receives no output until the command ends.
     */
    private static final Duration SCRIPT_FOLLOW_DURATION = Duration.ofSeconds(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private static final OutputFields<LogLine> LINE =
            OutputFields.of(fields -> fields.with("at", OutputSchema.TEXT, LogLine::at)
                    .with("level", OutputSchema.TEXT, LogLine::level)
                    .with("source", OutputSchema.TEXT, LogLine::source)
                    .with("message", OutputSchema.TEXT, LogLine::message));

    private static final OutputFields<List<LogLine>> LINES =
            OutputFields.lines("lines", LINE, LogLine::toString, "no matching lines since this node started");

    /**
     * The output of {@code syslog follow}. Its text form is empty, because the lines have already been streamed to the
     * terminal.
     */
    private static final OutputFields<List<LogLine>> FOLLOWED = OutputFields.of(
            fields -> fields.with("lines", OutputSchema.list(LINE), all -> all).withText(all -> ""));

    private final LogBuffer buffer;

    LogViewCommands(LogBuffer buffer) {
        this.buffer = buffer;
    }

    static List<CommandDefinition<LogViewCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "syslog search",
                        "<text>…",
                        "shows the lines of this node's log that contain the text",
                        LINES,
                        LogViewCommands::search),
                CommandDefinition.readOnly(
                        "syslog tail",
                        "[<lines>]",
                        "shows the last lines of this node's log",
                        LINES,
                        LogViewCommands::tail),
                CommandDefinition.readOnly(
                        "syslog page",
                        "[<number>]",
                        "shows " + PAGE_LINES
                                + " lines of this node's log; page 1 has the last ones, page 2 those before",
                        LINES,
                        LogViewCommands::page),
                CommandDefinition.readOnly(
                        "syslog follow",
                        "[--for TIME]",
                        "streams this node's log until you interrupt it",
                        FOLLOWED,
                        LogViewCommands::follow));
    }

    private List<LogLine> tail(ConsoleRequest request) throws ConsoleException {
        String count = request.argumentOrNull(0);
        return last(count == null ? DEFAULT_TAIL_LINES : number(count, 1, LogBuffer.MAX_LINES, "a number of lines"), 0);
    }

    private List<LogLine> page(ConsoleRequest request) throws ConsoleException {
        String page = request.argumentOrNull(0);
        int max = LogBuffer.MAX_LINES / PAGE_LINES;
        return last(PAGE_LINES, page == null ? 0 : number(page, 1, max, "a page number") - 1);
    }

    static int number(String text, int min, int max, String subject) throws ConsoleException {
        if (text.matches("\\d{1,9}")) {
            int number = Integer.parseInt(text);
            if (number >= min && number <= max) {
                return number;
            }
        }
        throw new ConsoleException("\"" + text + "\" is not " + subject + " from " + min + " to " + max);
    }

    private List<LogLine> search(ConsoleRequest request) {
        String text = String.join(" ", request.arguments()).toLowerCase(Locale.ROOT);
        return buffer.since(0).lines().stream()
                .filter(line -> line.toString().toLowerCase(Locale.ROOT).contains(text))
                .toList();
    }

    private List<LogLine> last(int count, int pages) {
        List<LogLine> all = buffer.since(0).lines();
        int end = Math.max(0, all.size() - count * pages);
        return all.subList(Math.max(0, end - count), end);
    }

    private List<LogLine> follow(ConsoleRequest request) throws ConsoleException, IOException {
        boolean program = request.batch();
        @Nullable String option = request.option("--for");
        Duration time =
                option == null ? program ? SCRIPT_FOLLOW_DURATION : DAY : TimeArgument.parseDuration(option, DAY);
        long end = System.nanoTime() + time.toNanos();
        List<LogLine> seen = new ArrayList<>();
        long next = Math.max(0, buffer.since(Long.MAX_VALUE).next() - DEFAULT_TAIL_LINES);
        while (true) {
            LogBuffer.Lines newLines = buffer.since(next);
            next = newLines.next();
            if (program) {
                seen.addAll(newLines.lines());
            } else {
                StringBuilder text = new StringBuilder();
                newLines.lines().forEach(line -> text.append(line).append('\n'));
                // The text is sent even if it is empty, because the write detects that the operator has disconnected.
                request.terminal().live(text.toString());
            }
            if (System.nanoTime() - end >= 0
                    || Thread.currentThread().isInterrupted()
                    || seen.size() > LogBuffer.MAX_LINES) {
                return seen;
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }
}
