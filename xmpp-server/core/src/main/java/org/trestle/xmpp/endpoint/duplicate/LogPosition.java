package org.trestle.xmpp.endpoint.duplicate;

/**
 * The position of a stanza that every node derives from the replicated log.
 *
 * @param index the log index of the entry
 * @param indexInEntry the position of the stanza among those of that entry
 */
public record LogPosition(long index, int indexInEntry) implements StanzaOrigin {
    /** The position of a stanza that does not come from the log. It precedes every other position. */
    public static final LogPosition NONE = new LogPosition(0, 0);

    @Override
    public String sequenceId() {
        return "";
    }

    @Override
    public int sequenceNumber() {
        return 0;
    }

    @Override
    public LogPosition logPosition() {
        return this;
    }
}
