package org.trestle.turn.relay;

import java.util.Locale;

/** Why a packet or message was dropped without an answer. Each has a counter in {@link RelayCounters}. */
public enum DropReason {
    GARBAGE("the packet is neither STUN nor ChannelData"),
    MALFORMED("the packet is shorter than it claims, or has a wrong fingerprint"),
    NO_ALLOCATION("the allocation does not exist, or has expired"),
    UNBOUND_CHANNEL("the client uses a channel that it has not bound, or not renewed within 10 minutes"),
    NO_PERMISSION("the client has no permission for the peer, or has not renewed it within 5 minutes; "
            + "a few such packets are normal at the start of a call"),
    PEER_DENIED("the peer's port is not allowed (trestle.turn.peers)"),
    TOO_LARGE("a peer's packet is too large to be forwarded with the headers of TURN"),
    ALLOCATION_BANDWIDTH("the allocation exceeds trestle.turn.quotas.bytes-per-allocation"),
    USER_BANDWIDTH("the user exceeds trestle.turn.quotas.bytes-per-user"),
    TOTAL_BANDWIDTH("the relay exceeds trestle.turn.quotas.bytes"),
    CHALLENGE_RATE("the unauthenticated requests of a network exceed trestle.turn.quotas.challenges"),
    /** To prevent amplification attacks, a response may be at most twice as large as its request. */
    TOO_SMALL_TO_ANSWER("an unauthenticated request is too small to answer"),
    NOT_FOR_A_SERVER("the message is a response, or an indication that only servers send"),
    UNUSABLE_INDICATION("a Send indication has an unusable peer address, no data, or an unknown attribute");

    private final String description;

    DropReason(String description) {
        this.description = description;
    }

    /** Returns the description for the operator. */
    public String description() {
        return description;
    }

    /** Returns the name in listings, for example {@code dropped-no-permission}. */
    public String label() {
        return "dropped-" + name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
