package org.trestle.deploy.history;

import java.util.List;
import java.util.Locale;

/**
 * One line of a history: {@code 12.345678 alice node1 sends bob s17}.
 *
 * @param line its number, from 1 on
 * @param micros since the history began, by a clock that never jumps
 * @param who saw it
 * @param node at which he was, or {@code -}
 * @param what happened
 * @param words what it happened to
 */
public record Event(long line, long micros, String who, String node, What what, List<String> words) {

    /** What can be in a history, and the words that follow. */
    public enum What {
        /** A client has a new session: the time at which it asked for it, in microseconds. */
        BINDS,
        /** A client has resumed its session: the time at which it asked for that. */
        RESUMES,
        /** A connection has ended: why. */
        LOSES,
        /** To whom, number; goes to the server as soon as there is a connection. */
        SENDS,
        /** To whom, number: the server has taken it. */
        ACKED,
        /** From whom, number. */
        GETS,
        /** As {@link #GETS}, with a stamp that it is older (XEP-0203): it waited, or was on another way. */
        GETS_LATE,
        /** He tells the server that he has all that came so far. */
        CONFIRMS,
        /** To whom, number: it came back as an error. */
        RETURNED,
        /** In a room: room, from whom, number, place (XEP-0359). */
        HEARS,
        /** As {@link #HEARS}, of what was said before he came. */
        READS_UP,
        /** A client asks to join a room: the room. */
        JOINS,
        /** A client asks to leave a room: the room. */
        LEAVES,
        /** A client is told that an occupant, possibly itself, has left: room, occupant. */
        SEES_LEAVE,
        /** The server has answered a ping: the time at which it was sent. */
        ANSWERED,
        /** An operator adds a value: its number. */
        WRITES,
        /** That was acknowledged: its number. */
        WROTE,
        /** Numbers of all values that the node knows, as ranges, and says that it is up to date. */
        READS,
        /** The operator starts to take a backup. */
        BACKS_UP,
        /** The operator starts a rollback to the last backup. */
        ROLLS_BACK,
        /** The rollback is complete. */
        ROLLED_BACK,
        /** The node's process was killed, or the leader has declared the node lost although it did not stop gracefully. */
        FAILS,
        /** Something is done to the node: what. */
        BEGINS,
        /** It is over: what. */
        ENDS,
        /** The node says that it has heard no majority for its lease: how long that is, in milliseconds. */
        FENCES,
        /** All nodes serve, and know each other. */
        WHOLE,
        /** Whoever writes this history did nothing for so many microseconds before this line. */
        STOOD_STILL;

        private final String word = name().toLowerCase(Locale.ROOT).replace('_', '-');

        @Override
        public String toString() {
            return word;
        }

        private static What of(String word) {
            return valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_'));
        }
    }

    public static final String NOWHERE = "-";

    /** A word of the line that says what it happened to. */
    public String word(int index) {
        return words.get(index);
    }

    /** The time of the request that this event answers, for {@code binds}, {@code resumes} and {@code answered}. */
    long askedMicros() {
        return words.isEmpty() ? micros : Long.parseLong(word(0));
    }

    /** Reads one line; an {@link IllegalArgumentException} says what is wrong with it. */
    public static Event parse(long line, String text) {
        String[] parts = text.split(" ", -1);
        if (parts.length < 4 || !parts[0].matches("[0-9]{1,9}\\.[0-9]{6}")) {
            throw new IllegalArgumentException("line " + line
                    + ": expected \"SECONDS.MICROSECONDS WHO NODE WHAT ...\", such as \"12.345678 alice node1 sends bob s17\", got \""
                    + text + "\"");
        }
        try {
            return new Event(
                    line,
                    Long.parseLong(parts[0].replace(".", "")),
                    parts[1],
                    parts[2],
                    What.of(parts[3]),
                    List.of(parts).subList(4, parts.length));
        } catch (IllegalArgumentException unknown) {
            throw new IllegalArgumentException("line " + line + ": nothing is called \"" + parts[3] + "\"", unknown);
        }
    }

    /** The line, without its number. */
    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%d.%06d %s %s %s", micros / 1_000_000, micros % 1_000_000, who, node, what)
                + (words.isEmpty() ? "" : " " + String.join(" ", words));
    }
}
