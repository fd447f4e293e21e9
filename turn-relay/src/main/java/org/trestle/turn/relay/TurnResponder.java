package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.ErrorCode;
import org.trestle.turn.stun.KnownAttributes;
import org.trestle.turn.stun.MessageIntegrity;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunWriter;
import org.trestle.turn.stun.TurnFraming;

/**
 * Writes responses to clients, and counts and reports each refusal. To prevent amplification, a response to an
 * unverified address is sent only if it is at most twice as long as the request.
 */
final class TurnResponder {
    private final RelaySettings settings;
    private final boolean anonymity;
    private final RelayEventListener events;
    private final RelayCounters counters;
    private final RelayClock clock;
    private final ByteBufAllocator allocator;
    private final TurnNonces nonces;
    private final ChallengeRateLimiter limit;
    private final MessageIntegrity integrity;
    private final StunWriter writer = new StunWriter();
    private final byte[] realm;

    TurnResponder(
            Relay.Dependencies dependencies,
            RelayCounters counters,
            TurnNonces nonces,
            ChallengeRateLimiter limit,
            MessageIntegrity integrity) {
        this.settings = dependencies.settings();
        this.anonymity = dependencies.credentials().supportsUserHash();
        this.events = dependencies.events();
        this.counters = counters;
        this.clock = dependencies.clock();
        this.allocator = dependencies.allocator();
        this.nonces = nonces;
        this.limit = limit;
        this.integrity = integrity;
        this.realm = settings.realm().getBytes(StandardCharsets.UTF_8);
    }

    /** Begins a success response, which {@link #send} signs and sends. */
    StunWriter success(AuthenticatedRequest request) {
        return writer.respond(buffer(), request.message(), StunClass.SUCCESS);
    }

    /** Signs and sends the response that {@link #success} or {@link #error} began. */
    void send(AuthenticatedRequest request) {
        sign(request.proof());
        if (request.message().has(AttributeType.FINGERPRINT)) {
            writer.fingerprint();
        }
        request.leg().send(writer.end());
    }

    /** Refuses an authenticated request. */
    void refuse(AuthenticatedRequest request, RelayRefusal reason, String detail) {
        report(request.leg(), request.proof().user().username(), reason, detail);
        error(request, reason.code());
        send(request);
    }

    /**
     * Redirects the client to another relay with error 300 (RFC 8489 section 10). ALTERNATE-DOMAIN, the name in that
     * relay's certificate, is included only for a TLS or DTLS client that supports MESSAGE-INTEGRITY-SHA256.
     */
    void tryAlternate(
            AuthenticatedRequest request,
            RelayRefusal reason,
            String explanation,
            TransportAddress alternate,
            @Nullable String certificateName) {
        report(request.leg(), request.proof().user().username(), reason, explanation + ", sent to " + alternate);
        error(request, ErrorCode.TRY_ALTERNATE).plainAddress(AttributeType.ALTERNATE_SERVER, alternate);
        Transport transport = request.leg().transport();
        boolean encrypted = transport == Transport.TLS || transport == Transport.DTLS;
        if (certificateName != null && encrypted && request.proof().sha256()) {
            writer.text(AttributeType.ALTERNATE_DOMAIN, certificateName);
        }
        send(request);
    }

    void unknownAttributes(AuthenticatedRequest request, KnownAttributes known) {
        report(request.leg(), request.proof().user().username(), RelayRefusal.UNKNOWN_ATTRIBUTE, "");
        error(request, ErrorCode.UNKNOWN_ATTRIBUTE).unknownAttributes(request.message(), known::isUnknown);
        send(request);
    }

    private StunWriter error(AuthenticatedRequest request, ErrorCode code) {
        return writer.respond(buffer(), request.message(), StunClass.ERROR).error(code);
    }

    /**
     * Refuses a request with error 401 or 438, and includes the realm and a new nonce so that the client can retry. The
     * response does not reveal why the credentials were refused.
     */
    void challenge(
            TurnClientTransport leg,
            StunMessage request,
            @Nullable String username,
            RelayRefusal reason,
            String detail) {
        report(leg, username, reason, detail);
        int fixed = TurnFraming.STUN_HEADER + 8 + 4 + TurnFraming.padded(realm.length);
        boolean fingerprint = request.has(AttributeType.FINGERPRINT);
        int budget = budget(leg, request) - fixed - (fingerprint ? 8 : 0);
        boolean full = budget >= 4 + TurnNonces.FULL_LENGTH + 12;
        int length = full
                ? TurnNonces.FULL_LENGTH
                : budget >= 4 + TurnNonces.SHORT_LENGTH ? TurnNonces.SHORT_LENGTH : TurnNonces.MIN_LENGTH;
        if (!mayAnswer(leg, budget >= 4 + length)) {
            return;
        }
        String cookie = full ? (anonymity ? TurnNonces.COOKIE_WITH_ANONYMITY : TurnNonces.COOKIE) : "";
        writer.respond(buffer(), request, StunClass.ERROR)
                .error(reason.code())
                .value(AttributeType.REALM, realm)
                .value(AttributeType.NONCE, nonces.create(cookie, length, leg.fiveTuple(), clock.nanos()));
        if (full) {
            writer.passwordAlgorithms();
        }
        finishUnsigned(leg, fingerprint);
    }

    /** Refuses an unauthenticated request with an error that consists of only its code. */
    void refuseUnauthenticated(
            TurnClientTransport leg,
            StunMessage request,
            @Nullable String username,
            RelayRefusal reason,
            String detail) {
        report(leg, username, reason, detail);
        boolean fingerprint = request.has(AttributeType.FINGERPRINT);
        int size = TurnFraming.STUN_HEADER + 8 + (fingerprint ? 8 : 0);
        if (mayAnswer(leg, size <= budget(leg, request))) {
            writer.respond(buffer(), request, StunClass.ERROR).error(reason.code());
            finishUnsigned(leg, fingerprint);
        }
    }

    /**
     * Answers a Binding request, which needs no credentials (RFC 8489 section 12). Classic STUN clients get
     * MAPPED-ADDRESS instead of XOR-MAPPED-ADDRESS (section 11). They also send CHANGE-REQUEST in every request, so
     * that attribute is accepted if it asks for no change.
     */
    void binding(TurnClientTransport leg, StunMessage request, KnownAttributes known) {
        counters.add(RelayCounters.Count.BINDINGS, 1);
        if (!mayAnswer(leg, true)) {
            return;
        }
        boolean noChange = request.number(AttributeType.CHANGE_REQUEST, 4, 4) == 0;
        KnownAttributes understood = noChange ? known.and(AttributeType.CHANGE_REQUEST) : known;
        TransportAddress client = leg.fiveTuple().client();
        if (understood.anyUnknown(request)) {
            writer.respond(buffer(), request, StunClass.ERROR)
                    .error(ErrorCode.UNKNOWN_ATTRIBUTE)
                    .unknownAttributes(request, understood::isUnknown);
        } else if (request.cookie() == StunMessage.MAGIC_COOKIE) {
            writer.respond(buffer(), request, StunClass.SUCCESS).xorAddress(AttributeType.XOR_MAPPED_ADDRESS, client);
        } else {
            writer.respond(buffer(), request, StunClass.SUCCESS).plainAddress(AttributeType.MAPPED_ADDRESS, client);
        }
        finishUnsigned(leg, request.has(AttributeType.FINGERPRINT));
    }

    /**
     * Begins a message from its type and transaction ID. This is for indications, and for delayed responses whose
     * request is no longer in memory.
     */
    StunWriter begin(int type, int transactionHigh, long transactionLow) {
        return writer.begin(buffer(), type, transactionHigh, transactionLow);
    }

    /** Signs and sends the message that {@link #begin} began. It has a FINGERPRINT if the request had one. */
    void finish(TurnClientTransport leg, VerifiedCredential proof, boolean fingerprint) {
        sign(proof);
        finishUnsigned(leg, fingerprint);
    }

    /** Completes the message that {@link #begin} began, without signing it. */
    ByteBuf end() {
        return writer.end();
    }

    /**
     * Counts a refusal and reports it to the event listener; the caller sends the response. This is for an
     * authenticated request that fails asynchronously, after its message buffer has been released.
     */
    void report(TurnClientTransport leg, VerifiedCredential proof, RelayRefusal reason, String detail) {
        report(leg, proof.user().username(), reason, detail);
    }

    private void finishUnsigned(TurnClientTransport leg, boolean fingerprint) {
        if (fingerprint) {
            writer.fingerprint();
        }
        leg.send(writer.end());
    }

    private static int budget(TurnClientTransport leg, StunMessage request) {
        return leg.transport().isConnected() ? Integer.MAX_VALUE : 2 * request.length();
    }

    private boolean mayAnswer(TurnClientTransport leg, boolean fits) {
        if (!fits) {
            counters.add(DropReason.TOO_SMALL_TO_ANSWER);
            return false;
        }
        if (!limit.allows(leg.fiveTuple(), clock.nanos())) {
            counters.add(DropReason.CHALLENGE_RATE);
            return false;
        }
        return true;
    }

    private void report(TurnClientTransport leg, @Nullable String username, RelayRefusal reason, String detail) {
        counters.add(reason);
        events.refused(leg.fiveTuple(), username, reason, detail);
    }

    private void sign(VerifiedCredential proof) {
        if (proof.sha256()) {
            writer.integritySha256(integrity, proof.key());
        } else {
            writer.integrity(integrity, proof.key());
        }
    }

    private ByteBuf buffer() {
        return allocator.buffer(256);
    }
}
