package org.trestle.turn.relay;

import org.trestle.turn.stun.ErrorCode;

/**
 * The reason why a request was refused, for the operator. The client sees only {@link #code()}, and all 401 responses
 * look the same.
 */
public enum RelayRefusal {
    /**
     * The request carries no credentials. This is normal for a client's first request, because the client learns the
     * realm and the nonce only from the 401 response.
     */
    CHALLENGE(ErrorCode.UNAUTHENTICATED, "initial request without credentials, which is normal"),
    UNKNOWN_USER(ErrorCode.UNAUTHENTICATED, "unknown user"),
    WRONG_PASSWORD(ErrorCode.UNAUTHENTICATED, "wrong password"),
    EXPIRED(ErrorCode.UNAUTHENTICATED, "the credential has expired"),
    /**
     * The credential expired a short time ago. That is normal for a call in progress. For a call that is just starting,
     * it suggests that the issuer's clock is wrong.
     */
    CLOCK_OFF(ErrorCode.UNAUTHENTICATED, "the credential has just expired, or a clock is off"),
    NOT_YET_VALID(ErrorCode.UNAUTHENTICATED, "the credential is not valid yet; the clocks differ"),
    RETIRED_KEY(ErrorCode.UNAUTHENTICATED, "signed with a retired key"),
    REVOKED(ErrorCode.UNAUTHENTICATED, "the credential was revoked"),
    SWITCHED_OFF(ErrorCode.UNAUTHENTICATED, "time-limited credentials are switched off"),
    WRONG_REALM(ErrorCode.UNAUTHENTICATED, "wrong realm"),
    STALE_NONCE(ErrorCode.STALE_NONCE, "the nonce has expired, which is normal after each nonce lifetime"),
    BAD_REQUEST(ErrorCode.BAD_REQUEST, "invalid request"),
    UNKNOWN_ATTRIBUTE(ErrorCode.UNKNOWN_ATTRIBUTE, "unknown comprehension-required attribute"),
    PEER_FORBIDDEN(ErrorCode.FORBIDDEN, "the peer is not allowed"),
    MOBILITY_FORBIDDEN(ErrorCode.MOBILITY_FORBIDDEN, "mobility is disabled"),
    ALLOCATION_MISMATCH(ErrorCode.ALLOCATION_MISMATCH, "the allocation does not exist, or already exists"),
    ADDRESS_FAMILY(ErrorCode.ADDRESS_FAMILY_NOT_SUPPORTED, "no relay address of this family"),
    WRONG_CREDENTIALS(ErrorCode.WRONG_CREDENTIALS, "the allocation belongs to another user"),
    UNSUPPORTED_TRANSPORT(ErrorCode.UNSUPPORTED_TRANSPORT_PROTOCOL, "transport to the peer not supported"),
    PEER_FAMILY(ErrorCode.PEER_ADDRESS_FAMILY_MISMATCH, "the allocation has no address of the peer's family"),
    CONNECTION_EXISTS(ErrorCode.CONNECTION_ALREADY_EXISTS, "already connected to this peer"),
    CONNECTION_FAILED(ErrorCode.CONNECTION_TIMEOUT_OR_FAILURE, "the peer does not accept the connection"),
    USER_QUOTA(ErrorCode.ALLOCATION_QUOTA_REACHED, "the user has reached the allocation quota"),
    ADDRESS_QUOTA(
            ErrorCode.ALLOCATION_QUOTA_REACHED,
            "the client's address has reached the allocation quota "
                    + "(trestle.turn.quotas.allocations-per-address raises this)"),
    NO_PORTS(ErrorCode.INSUFFICIENT_CAPACITY, "no free relay port"),
    TOTAL_QUOTA(
            ErrorCode.INSUFFICIENT_CAPACITY,
            "the relay has reached the total allocation quota, or this user's share of it"),
    TOO_MANY_PERMISSIONS(
            ErrorCode.INSUFFICIENT_CAPACITY, "the allocation has reached the limit of permissions or channels"),
    RESERVATION_GONE(ErrorCode.INSUFFICIENT_CAPACITY, "the port reservation has expired or does not exist"),
    DRAINING(ErrorCode.TRY_ALTERNATE, "this relay is being drained"),
    FULL(ErrorCode.TRY_ALTERNATE, "this relay is full and another relay has free capacity"),
    DRAINING_ALONE(ErrorCode.INSUFFICIENT_CAPACITY, "this relay is being drained and no alternate relay is known");

    /** The detail of a {@link #NO_PORTS} whose cause is the limit of open files. */
    static final String NO_FILES = "the relay has used up its share of the open files; raise LimitNOFILE or ulimit -n";

    private final ErrorCode code;
    private final String description;

    RelayRefusal(ErrorCode code, String description) {
        this.code = code;
        this.description = description;
    }

    /** Returns the error code that the client receives. */
    public ErrorCode code() {
        return code;
    }

    /** Returns the description for the operator. */
    public String description() {
        return description;
    }

    /**
     * Returns whether this refusal means that the operator has invalidated the credential: by retiring its key,
     * revoking its user, or disabling time-limited credentials. Allocations created with such a credential are ended.
     */
    boolean isWithdrawal() {
        return this == RETIRED_KEY || this == REVOKED || this == SWITCHED_OFF;
    }

    /**
     * Returns whether this refusal means only that the credential has expired. Existing allocations that were created
     * with the credential continue.
     */
    boolean isExpiry() {
        return this == EXPIRED || this == CLOCK_OFF;
    }

    /** Returns whether this refusal is part of a normal exchange and should not be logged. */
    public boolean isNormal() {
        return this == CHALLENGE || this == STALE_NONCE;
    }
}
