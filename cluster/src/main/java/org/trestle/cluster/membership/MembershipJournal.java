package org.trestle.cluster.membership;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;

/**
 * The file that records which membership procedure is in progress on this node and its last completed step. It contains
 * no secrets; those that later steps need are stored next to the Raft log.
 */
public final class MembershipJournal {

    /** The procedures that can be in progress. */
    public enum Kind {
        JOIN,
        LEAVE
    }

    /**
     * The progress of a procedure. All steps up to and including {@code done} are durable.
     *
     * @param done the name of the last completed step
     * @param facts values that later steps need
     */
    public record Entry(Kind kind, String done, Map<String, String> facts) {
        public Entry {
            facts = Map.copyOf(facts);
        }

        /** Returns the same procedure with {@code step} completed. */
        public Entry after(String step) {
            return new Entry(kind, step, facts);
        }
    }

    private static final String FORMAT = "trestle-journal 1";

    private final Path file;

    /** The journal of the node whose data directory is {@code data}. */
    public MembershipJournal(Path data) {
        this.file = data.resolve("join").resolve("journal");
    }

    /** The unfinished procedure, or null when there is none. */
    public @Nullable Entry read() throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        String[] lines = Files.readString(file).split("\n", -1);
        if (lines.length < 4 || !lines[0].equals(FORMAT)) {
            throw new IOException(file + " is not a journal of this version; move it away to abandon the procedure");
        }
        Map<String, String> facts = new TreeMap<>();
        for (int i = 3; i < lines.length && !lines[i].isEmpty(); i++) {
            int blank = lines[i].indexOf(' ');
            facts.put(lines[i].substring(0, blank), lines[i].substring(blank + 1));
        }
        return new Entry(Kind.valueOf(lines[1]), lines[2], facts);
    }

    /** Writes {@code entry} durably before returning. */
    public void write(Entry entry) throws IOException {
        StringBuilder text = new StringBuilder(FORMAT)
                .append('\n')
                .append(entry.kind())
                .append('\n')
                .append(entry.done())
                .append('\n');
        new TreeMap<>(entry.facts()).forEach((name, value) -> {
            if (name.indexOf(' ') >= 0 || value.indexOf('\n') >= 0) {
                throw new IllegalArgumentException(
                        "a name must not contain spaces, and a value must be one line: " + name);
            }
            text.append(name).append(' ').append(value).append('\n');
        });
        DurableFiles.write(file, text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Deletes the journal after the procedure has been completed or rolled back. */
    public void clear() throws IOException {
        if (Files.exists(file)) {
            DurableFiles.delete(file);
        }
    }
}
