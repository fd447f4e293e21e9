package org.trestle.deploy.history;

import java.util.List;
import java.util.Locale;

/**
 * One line of a history, which is the event log of a fault test. An example is {@code 12.345678 alice node1 sends bob
 * s17}.
 *
 * @param line the line number, starting at 1
 * @param micros the time since the start of the history, by a monotonic clock
 * @param actor the client or other actor that observed the event
 * @param node the node concerned, or {@code -}
 * @param type the type of the event
 * @param arguments the arguments, which depend on the type
 */
public record HistoryEvent(long line, long micros, String actor, String node, EventType type, List<String> arguments) {

    /** The event types and their arguments. */
    public enum EventType {
        /** A client has a new session. Argument: the time of its request, in microseconds. */
        BINDS,
        /** A client has resumed its session. Argument: the time of its request. */
        RESUMES,
        /** A connection has ended. Argument: the reason. */
        LOSES,
        /** A client sends a message, or queues it until it is connected. Arguments: recipient, message number. */
        SENDS,
        /** The server has acknowledged a message. Arguments: recipient, message number. */
        ACKED,
        /** A client receives a direct message. Arguments: sender, message number, stanza ID (XEP-0359). */
        GETS,
        /** Like {@link #GETS}, but with a delay stamp (XEP-0203) because the message was stored or rerouted. */
        GETS_LATE,
        /** A client acknowledges everything that it has received so far. */
        CONFIRMS,
        /** A message was returned as an error. Arguments: recipient, message number. */
        RETURNED,
        /** A client receives a room message. Arguments: room, sender, message number, stanza ID (XEP-0359). */
        HEARS,
        /** Like {@link #HEARS}, for a message from the room history. */
        READS_UP,
        /** A client asks to join a room. Argument: the room. */
        JOINS,
        /** A client asks to leave a room. Argument: the room. */
        LEAVES,
        /** A client is notified that an occupant, possibly itself, has left. Arguments: room, occupant. */
        SEES_LEAVE,
        /** The server has answered a ping. Argument: the time at which the ping was sent. */
        ANSWERED,
        /**
         * An archive query returned a message from the actor's archive (XEP-0313). These events are in archive order.
         * Arguments: sender, recipient, message number, archive ID.
         */
        ARCHIVED,
        /** An archive query has reached the end of the actor's archive. */
        ARCHIVE_ENDS,
        /**
         * The simulated operator starts to write a numbered test value to the cluster's replicated state. Argument: the
         * number.
         */
        WRITES,
        /** A write was acknowledged. Argument: the number of the value. */
        WROTE,
        /**
         * The simulated operator has read the test values from a node that reports being up to date. Argument: the
         * numbers of all values that the node returned, as ranges.
         */
        READS,
        /** A node has accepted a PEP item or an upload. Arguments: its name, the hash of its content. */
        STORED,
        /** A node was asked for a PEP item or an upload. Arguments: its name, the hash of the content or {@code missing}. */
        FINDS,
        /** A component behind a connector sends a stanza of any kind. Arguments: recipient, a label that is unique. */
        COMPONENT_SENDS,
        /** A component behind a connector receives a stanza. Arguments: sender, label. */
        COMPONENT_GETS,
        /** The connection between a component and its connector has ended. Argument: the reason. */
        COMPONENT_LOSES,
        /** The operator starts to take a backup. */
        BACKS_UP,
        /** The operator starts a rollback to the last backup. */
        ROLLS_BACK,
        /** The rollback is complete. */
        ROLLED_BACK,
        /** A node runs in a site. Arguments: the site's label, and {@code witness} if the node is one. */
        LOCATED,
        /** A node has failed: its process was killed, or the leader declared it lost without a graceful shutdown. */
        FAILS,
        /** A fault or maintenance operation begins on the node. Argument: its name. */
        BEGINS,
        /** A fault or maintenance operation ends. Argument: its name. */
        ENDS,
        /**
         * The node has fenced itself, because its lease expired while it could not reach a quorum. Argument: the lease
         * duration in milliseconds.
         */
        FENCES,
        /** All nodes accept connections and see each other. */
        WHOLE,
        /** The recording process was paused before this line. Argument: the duration in microseconds. */
        STOOD_STILL;

        private final String argument = name().toLowerCase(Locale.ROOT).replace('_', '-');

        @Override
        public String toString() {
            return argument;
        }

        private static EventType of(String argument) {
            return valueOf(argument.toUpperCase(Locale.ROOT).replace('-', '_'));
        }
    }

    public static final String NO_NODE = "-";

    /** The prefix of the number of a stanza that no archive keeps. */
    public static final String UNARCHIVED = "unarchived-";

    /** Returns the argument at this index. */
    public String argument(int index) {
        return arguments.get(index);
    }

    /**
     * Returns the time at which the client sent the request that this event answers. Only {@code binds},
     * {@code resumes} and {@code answered} events have this time.
     */
    long requestMicros() {
        return arguments.isEmpty() ? micros : Long.parseLong(argument(0));
    }

    /** Parses one line. Throws {@link IllegalArgumentException} if it is malformed. */
    public static HistoryEvent parse(long line, String text) {
        String[] parts = text.split(" ", -1);
        if (parts.length < 4 || !parts[0].matches("[0-9]{1,9}\\.[0-9]{6}")) {
            throw new IllegalArgumentException("line " + line
                    + ": expected \"SECONDS.MICROSECONDS WHO NODE WHAT ...\", such as \"12.345678 alice node1 sends bob s17\", got \""
                    + text + "\"");
        }
        try {
            return new HistoryEvent(
                    line,
                    Long.parseLong(parts[0].replace(".", "")),
                    parts[1],
                    parts[2],
                    EventType.of(parts[3]),
                    List.of(parts).subList(4, parts.length));
        } catch (IllegalArgumentException unknown) {
            throw new IllegalArgumentException("line " + line + ": unknown event type \"" + parts[3] + "\"", unknown);
        }
    }

    /** Returns the line without its line number. */
    @Override
    public String toString() {
        return String.format(Locale.ROOT, "%d.%06d %s %s %s", micros / 1_000_000, micros % 1_000_000, actor, node, type)
                + (arguments.isEmpty() ? "" : " " + String.join(" ", arguments));
    }
}
