package org.trestle.xmpp.endpoint.order;

/**
 * How a received stanza takes effect. {@link SenderStanzaSequencer} derives from it which earlier stanzas of the sender
 * it could overtake, and which later ones could overtake it.
 */
public enum StanzaPath {
    /** A request that the sender's node answers without changing anything. */
    QUERY(Via.NOTHING, Audience.ADDRESSEE, Overlap.PIPELINED),
    /** A request to a room that changes nothing, but may have to wait until this node has caught up with the log. */
    ROOM_QUERY(Via.NOTHING, Audience.ADDRESSEE, Overlap.EXCLUSIVE),
    /** A stanza that goes from node to node to its addressee. */
    DIRECT(Via.BUS, Audience.ADDRESSEE, Overlap.PIPELINED),
    /** A stanza that a service passes on from node to node, such as a private message in a room. */
    FORWARDED(Via.BUS, Audience.ANYBODY, Overlap.PIPELINED),
    /** A change that this node announces after committing it, such as broadcast presence or a published item. */
    BROADCAST(Via.BUS, Audience.ANYBODY, Overlap.EXCLUSIVE),
    /** A message that the recipient's node delivers when it applies it to the archive. */
    ARCHIVED(Via.LOG, Audience.ADDRESSEE, Overlap.PIPELINED),

    /** A message that the recipient's node delivers from offline storage, without an archive. */
    STORED(Via.LOG, Audience.ADDRESSEE, Overlap.PIPELINED),
    /** A message to all occupants of a room. */
    ROOM_MESSAGE(Via.LOG, Audience.ANYBODY, Overlap.PIPELINED),
    /** A change that each node announces when it applies it, such as room presence or a new subject. */
    ROOM_CHANGE(Via.LOG, Audience.ANYBODY, Overlap.EXCLUSIVE),
    /** A change that is announced in both ways, such as a subscription, an invitation or a ban. */
    CHANGE(Via.BOTH, Audience.ANYBODY, Overlap.EXCLUSIVE);

    private enum Via {
        NOTHING,
        BUS,
        LOG,
        BOTH
    }

    private enum Audience {
        ADDRESSEE,
        ANYBODY
    }

    private enum Overlap {
        PIPELINED,
        EXCLUSIVE
    }

    private final Via via;
    private final Audience audience;
    private final Overlap overlap;

    StanzaPath(Via via, Audience audience, Overlap overlap) {
        this.via = via;
        this.audience = audience;
        this.overlap = overlap;
    }

    /** Returns whether recipients may get stanzas directly from the sender's node. */
    boolean usesBus() {
        return via == Via.BUS || via == Via.BOTH;
    }

    /** Returns whether recipients may get stanzas when their nodes apply the log. */
    public boolean usesLog() {
        return via == Via.LOG || via == Via.BOTH;
    }

    /** Returns whether the stanza's only effect is one commit, which records its sequence number. */
    boolean isNumberedCommit() {
        return this == ARCHIVED || this == ROOM_MESSAGE;
    }

    /** Returns whether the stanza may need an entry in the log. */
    boolean mayCommit() {
        return usesLog() || isExclusive();
    }

    /** Returns whether the recipients cannot be told from the {@code to} address. */
    public boolean reachesAnybody() {
        return audience == Audience.ANYBODY;
    }

    /** Returns whether the sender's later stanzas wait until this one has been handled completely (RFC 6120 10.1). */
    boolean isExclusive() {
        return overlap == Overlap.EXCLUSIVE;
    }
}
