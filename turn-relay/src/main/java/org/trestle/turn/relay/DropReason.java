package org.trestle.turn.relay;

/** Why a packet or message was dropped without an answer. Each has a counter in {@link RelayCounters}. */
public enum DropReason {
    /** The packet is neither STUN nor ChannelData. */
    GARBAGE,
    /** A STUN message has attributes that exceed its length, or a wrong fingerprint. */
    MALFORMED,
    /** ChannelData or an indication came from a five-tuple that has no allocation. */
    NO_ALLOCATION,
    /** ChannelData used a channel number that is not bound. */
    UNBOUND_CHANNEL,
    /** There is no permission for the peer that the packet came from or was sent to. */
    NO_PERMISSION,
    /** The policy denies the destination peer. */
    PEER_DENIED,
    /**
     * A packet from a peer is too large to forward: with the TURN headers added, it would exceed the maximum message
     * length.
     */
    TOO_LARGE,
    /** The packet exceeds the bandwidth limit of the allocation. */
    ALLOCATION_BANDWIDTH,
    /** The packet exceeds the bandwidth limit of the user. */
    USER_BANDWIDTH,
    /** The packet exceeds the bandwidth limit of the relay. */
    TOTAL_BANDWIDTH,
    /** An unauthenticated request exceeds the rate limit of its network. */
    CHALLENGE_RATE,
    /**
     * An unauthenticated request is too small to answer. To prevent amplification attacks, a response may be at most
     * twice as large as its request.
     */
    TOO_SMALL_TO_ANSWER,
    /** The message is a response, or an indication that only servers send. */
    NOT_FOR_A_SERVER,
    /** A Send indication cannot be processed, for example because of an unknown attribute. */
    UNUSABLE_INDICATION
}
