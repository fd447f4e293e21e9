package org.trestle.xmpp.endpoint.duplicate;

/** The origin of a routed stanza, without a reference to its sender's connection. */
public record SequencePosition(String sequenceId, int sequenceNumber) implements StanzaOrigin {
    /** Returns the part of an origin that identifies a routed stanza. */
    public static StanzaOrigin of(StanzaOrigin origin) {
        return origin.sequenceNumber() == 0
                ? StanzaOrigin.none()
                : new SequencePosition(origin.sequenceId(), origin.sequenceNumber());
    }

    @Override
    public LogPosition logPosition() {
        return LogPosition.NONE;
    }
}
