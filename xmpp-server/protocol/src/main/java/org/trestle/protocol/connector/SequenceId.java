package org.trestle.protocol.connector;

import org.trestle.protocol.jid.Jid;

/**
 * Names the sequence to which a stanza's number belongs. Frames, replicas and connectors carry it as text, which is the sender's
 * ID with the markers that this type adds and decodes.
 */
public record SequenceId(String text) {
    /** Starts the ID of a sender that is a component or a connector's link. */
    public static final String COMPONENT_PREFIX = "@";

    private static final String REFUSAL_PREFIX = "!";
    private static final char QUEUE_SEPARATOR = '#';
    private static final String DEPARTURE_PREFIX = QUEUE_SEPARATOR + "ended/";

    /** Returns the sequence of the unavailable presence that the server sends to a component on behalf of an address. */
    public static SequenceId ofDepartures(Jid from, Jid to) {
        return new SequenceId(DEPARTURE_PREFIX + from + '/' + to);
    }

    public boolean isOfDepartures() {
        return text.startsWith(DEPARTURE_PREFIX);
    }

    /** Returns the sequence of the errors for this one. Each has the number of the stanza that it refuses, so they arrive in any order. */
    public SequenceId refusals() {
        return new SequenceId(REFUSAL_PREFIX + text);
    }

    public boolean isOfRefusals() {
        return text.startsWith(REFUSAL_PREFIX);
    }

    /** Returns the sequence in which a component's queue numbers those stanzas of this sender that have no number. */
    public SequenceId inQueue(String queue) {
        return new SequenceId(text + QUEUE_SEPARATOR + queue);
    }

    /** Returns whether this is the result of {@link #inQueue} for a sender with an ID. */
    public boolean isInQueue() {
        return text.indexOf(QUEUE_SEPARATOR) > 0;
    }

    public boolean isOfComponent() {
        return text.startsWith(COMPONENT_PREFIX);
    }

    /** Returns the ID without its queue. It is empty for the server's own stanzas. */
    public String sender() {
        int end = text.indexOf(QUEUE_SEPARATOR);
        return end < 0 ? text : text.substring(0, end);
    }

    /** Returns the ID of the sending session, or an empty string for a component. */
    public String session() {
        return isOfComponent() ? "" : sender();
    }
}
