package org.trestle.xmpp.endpoint;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;

/**
 * The output that waits for one recipient.
 *
 * @param stanzas 0 for a client without stream management, whose stream counts only bytes
 * @param age how long the oldest part has waited
 */
public record Backlog(long stanzas, long bytes, Duration age) {
    public static final Backlog NONE = new Backlog(0, 0, Duration.ZERO);

    /** A backlog begins to be lasting at this age. */
    public static final Duration LASTING_AGE = Duration.ofSeconds(10);

    /** A lasting backlog ends below this age. The gap keeps a recipient near the limit from being reported repeatedly. */
    public static final Duration RECOVERED_AGE = Duration.ofSeconds(5);

    public boolean hasAge(Duration minimum) {
        return age.compareTo(minimum) >= 0;
    }

    /** Combines the backlogs of two queues that hold different stanzas. */
    public Backlog plus(Backlog other) {
        return new Backlog(stanzas + other.stanzas, bytes + other.bytes, hasAge(other.age) ? age : other.age);
    }

    /** Combines the backlogs of two queues that mostly hold the same stanzas. */
    public Backlog max(Backlog other) {
        return new Backlog(
                Math.max(stanzas, other.stanzas), Math.max(bytes, other.bytes), hasAge(other.age) ? age : other.age);
    }

    /** Returns the fields to append to a row of an RPC's reply. Releases that do not know them ignore them. */
    public List<String> toFields() {
        return List.of(Long.toString(stanzas), Long.toString(bytes), Long.toString(age.toMillis()));
    }

    /** Reads the result of {@link #toFields}, or returns null if the row ends before the index {@code first}. */
    public static @Nullable Backlog ofFields(List<String> row, int first) {
        return row.size() <= first
                ? null
                : new Backlog(
                        Long.parseLong(row.get(first)),
                        Long.parseLong(row.get(first + 1)),
                        Duration.ofMillis(Long.parseLong(row.get(first + 2))));
    }

    /** Returns a text such as "2100 stanzas (4212 KiB, up to 35 s old)". */
    public String describe() {
        return (stanzas == 0 ? "output" : Plurals.count(stanzas, "stanza")) + " (" + describeSizeAndAge() + ")";
    }

    public String describeSizeAndAge() {
        return (bytes + 1023) / 1024 + " KiB, up to " + age.toSeconds() + " s old";
    }
}
