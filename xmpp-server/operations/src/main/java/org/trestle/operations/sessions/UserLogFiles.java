package org.trestle.operations.sessions;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;

/**
 * The files of this node's user log: one for each hour, with one line for each event. A full hour omits further events, so a
 * flood can never erase an earlier day. One thread writes, and any other may search meanwhile. The methods block.
 *
 * <p>An hour may take 8 MiB, or about 70,000 events, of which guests and refused logins get the first half.
 */
final class UserLogFiles implements Closeable {
    static final Duration RETENTION = Duration.ofDays(7);

    /** The total has room for this many full hours. */
    private static final int MIN_HOURS = 50;

    static final String OMITTED = "omitted";

    /** A line about a user's omitted events stands for those of this time after it. */
    static final Duration OMISSION_PERIOD = Duration.ofMinutes(10);

    /** Stands for the user in a line that reports omitted events. Every search returns these lines. */
    private static final String EVERYBODY = "*";

    private static final DateTimeFormatter FILE_NAME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH'.log'", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);
    private static final int TIME_CHARS = TIME.format(Instant.EPOCH).length();

    /**
     * @param user the bare JID of a user, or the domain of a component
     * @param call the bare JID of the call that the event concerns, the domain of a bridge for all of its calls, or empty
     * @param text has no control characters
     */
    record Line(Instant at, String user, String call, String kind, String text) {
        static Line omission(Instant at, String text) {
            return new Line(at, EVERYBODY, "", OMITTED, text);
        }

        boolean isAboutEverybody() {
            return user.equals(EVERYBODY);
        }

        /** A leading line feed also ends a line that a crash has left incomplete. A bare JID has no space and no slash. */
        private byte[] encode() {
            return ("\n" + TIME.format(at) + " " + user + (call.isEmpty() ? "" : "/" + call) + " " + kind + " " + text)
                    .getBytes(UTF_8);
        }
    }

    private final Path directory;
    private final long maxHourBytes;
    private @Nullable OutputStream output;
    private Instant hour = Instant.MIN;
    private long hourBytes;
    private boolean omitsAnonymous;
    private boolean omitsAll;

    UserLogFiles(Path directory, long maxHourBytes) {
        this.directory = directory;
        this.maxHourBytes = maxHourBytes;
    }

    /** @param isAnonymous whether the event gets only the first half of the hour's space */
    void append(Line line, boolean isAnonymous) throws IOException {
        Instant lineHour = line.at().truncatedTo(ChronoUnit.HOURS);
        OutputStream out = output == null || !lineHour.equals(hour) ? open(lineHour) : output;
        if (hourBytes < (isAnonymous ? maxHourBytes / 2 : maxHourBytes)) {
            write(out, line);
        } else if (hourBytes >= maxHourBytes && !omitsAll) {
            omitsAll = true;
            write(out, Line.omission(line.at(), "this node's user log is full for the rest of this hour"));
        } else if (!omitsAll && !omitsAnonymous) {
            omitsAnonymous = true;
            write(out, Line.omission(line.at(), "this node omits guests and refused logins for the rest of this hour"));
        }
    }

    private void write(OutputStream out, Line line) throws IOException {
        byte[] bytes = line.encode();
        hourBytes += bytes.length;
        out.write(bytes);
    }

    private OutputStream open(Instant next) throws IOException {
        close();
        Path file = Files.createDirectories(directory).resolve(FILE_NAME.format(next));
        OutputStream opened = new BufferedOutputStream(
                Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND));
        output = opened;
        hour = next;
        hourBytes = Files.size(file);
        omitsAnonymous = false;
        omitsAll = false;
        return opened;
    }

    void flush() throws IOException {
        if (output != null) {
            output.flush();
        }
    }

    /** Deletes the expired hours. Of the oldest ones beyond the total size, only a line remains that says so. */
    void prune(Instant now) throws IOException {
        flush();
        long total = 0;
        for (Map.Entry<Instant, Path> file : newestFirst().entrySet()) {
            long size = Files.size(file.getValue());
            total += size;
            if (file.getKey().plus(RETENTION).isBefore(now)) {
                Files.delete(file.getValue());
            } else if (total > MIN_HOURS * maxHourBytes) {
                byte[] mark = Line.omission(
                                file.getKey(), "this node has deleted this hour, because its user log was full")
                        .encode();
                if (size > mark.length) {
                    DurableFiles.write(file.getValue(), mark);
                }
            }
        }
    }

    private Map<Instant, Path> newestFirst() throws IOException {
        Map<Instant, Path> files = new TreeMap<>(Comparator.reverseOrder());
        if (Files.exists(directory)) {
            try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, "*.log")) {
                for (Path file : all) {
                    Instant start = parse(file.getFileName().toString().replace(".log", ":00:00Z"));
                    if (start != null) {
                        files.put(start, file);
                    }
                }
            }
        }
        return files;
    }

    private static @Nullable Instant parse(String time) {
        try {
            return Instant.parse(time);
        } catch (DateTimeParseException foreign) {
            return null;
        }
    }

    /**
     * Returns the latest events of a period, the latest first. If the time runs out, the last line says so.
     *
     * @param subjects the bare JIDs of users or calls, or the domains of components
     */
    List<RepeatedLines.Summary> search(
            Set<String> subjects, Instant since, Instant until, int limit, BooleanSupplier hasTime) throws IOException {
        RepeatedLines found = new RepeatedLines(limit);
        for (Map.Entry<Instant, Path> file : newestFirst().entrySet()) {
            Instant end = file.getKey().plus(1, ChronoUnit.HOURS);
            if (found.isFull() || end.plus(OMISSION_PERIOD).isBefore(since)) {
                break;
            }
            if (file.getKey().isAfter(until)) {
                continue;
            }
            if (!hasTime.getAsBoolean()) {
                found.add(Line.omission(end, "this node had no time to search earlier hours; use --until " + end));
                break;
            }
            read(file.getValue(), subjects).reversed().stream()
                    .filter(line ->
                            !line.at().isAfter(until) && !endOfEffect(line, end).isBefore(since))
                    .forEach(found::add);
        }
        return found.summaries();
    }

    /** An omission also concerns a period that begins after its line. */
    private static Instant endOfEffect(Line line, Instant endOfHour) {
        if (line.isAboutEverybody()) {
            return endOfHour;
        }
        return line.kind().equals(OMITTED) ? line.at().plus(OMISSION_PERIOD) : line.at();
    }

    private static List<Line> read(Path file, Set<String> subjects) throws IOException {
        List<Line> lines = new ArrayList<>();
        Set<String> calls = subjects.stream()
                .filter(subject -> subject.contains("@"))
                .flatMap(call -> Stream.of(call, call.substring(call.indexOf('@') + 1)))
                .collect(Collectors.toSet());
        // Unlike Files.newBufferedReader, this reader accepts a character that a crash has cut.
        try (BufferedReader reader = new BufferedReader(new InputStreamReader(Files.newInputStream(file), UTF_8))) {
            for (String text = reader.readLine(); text != null; text = reader.readLine()) {
                int end = text.indexOf(' ', TIME_CHARS + 1);
                String about = end < 0 ? "" : text.substring(TIME_CHARS + 1, end);
                int slash = about.indexOf('/');
                String user = slash < 0 ? about : about.substring(0, slash);
                String call = slash < 0 ? "" : about.substring(slash + 1);
                if (subjects.contains(user) || calls.contains(call) || user.equals(EVERYBODY)) {
                    String[] fields = text.split(" ", 4);
                    Instant at = parse(fields[0]);
                    if (at != null && fields.length == 4) {
                        lines.add(new Line(at, user, call, fields[2], fields[3]));
                    }
                }
            }
        } catch (NoSuchFileException pruned) {
            return lines;
        }
        return lines;
    }

    @Override
    public void close() throws IOException {
        OutputStream open = output;
        output = null;
        if (open != null) {
            open.close();
        }
    }
}
