package org.trestle.turn.probe;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.IOException;
import java.net.PortUnreachableException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.MessageIntegrity;
import org.trestle.turn.stun.PasswordAlgorithm;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;
import org.trestle.turn.stun.XorAddress;

/**
 * A minimal TURN client with one allocation. It uses MD5 keys, permissions, and Send and Data indications. Blocking.
 */
final class ProbeClient implements Closeable {
    private static final int UDP = 17;
    private static final int IPV6 = 2;
    private static final int ADDRESS_FAMILY_NOT_SUPPORTED = 440;
    private static final int INITIAL_TIMEOUT_MILLIS = 250;
    private static final int MAX_ATTEMPTS = 4;

    private final ProbeTarget target;
    private final ProbeLogin login;
    private final ProbeConnection leg;
    private final SecureRandom random;
    private final int timeoutFactor;
    private final StunWriter writer = new StunWriter();
    private final StunMessage message = new StunMessage();
    private final MessageIntegrity integrity = new MessageIntegrity();
    private byte @Nullable [] key;
    private byte[] realm = new byte[0];
    private byte[] nonce = new byte[0];
    private @Nullable TransportAddress relayed;
    private @Nullable TransportAddress mapped;
    private long roundTripMillis = -1;

    /** Signals that a step failed, and carries the result of the probe. */
    static final class ProbeFailedException extends Exception {
        private static final long serialVersionUID = 1L;
        private final transient RelayProbeResult verdict;

        ProbeFailedException(RelayProbeResult verdict) {
            super(verdict.message());
            this.verdict = verdict;
        }

        RelayProbeResult verdict() {
            return verdict;
        }
    }

    private interface Attributes {
        void write(StunWriter into);
    }

    ProbeClient(ProbeTarget target, ProbeLogin login, SecureRandom random, int timeoutFactor)
            throws ProbeFailedException {
        this.target = target;
        this.login = login;
        this.random = random;
        this.timeoutFactor = timeoutFactor;
        try {
            this.leg = ProbeConnection.open(target);
        } catch (IOException failed) {
            throw unreachable(describe(failed));
        }
    }

    private ProbeFailedException unreachable(String detail) {
        return new ProbeFailedException(RelayProbeResult.unreachable(
                "nothing arrived: relay " + target + " does not answer (" + detail
                        + "): check that it is running, that no firewall blocks this port, and that its "
                        + "address is correct (\"turn public-ip\")",
                target));
    }

    private static String describe(IOException failed) {
        String message = failed.getMessage();
        return failed instanceof PortUnreachableException || message == null ? "nothing listens there" : message;
    }

    /** Creates an allocation and returns the relayed address. */
    TransportAddress allocate() throws ProbeFailedException {
        StunMessage answer = requestAllocation();
        XorAddress address = new XorAddress();
        int at = answer.find(AttributeType.XOR_RELAYED_ADDRESS);
        if (at < 0 || !address.read(answer, at)) {
            throw new ProbeFailedException(
                    RelayProbeResult.refused("relay " + target + " returned no relayed address", 0));
        }
        TransportAddress reported = address.address();
        relayed = reported;
        int seen = answer.find(AttributeType.XOR_MAPPED_ADDRESS);
        mapped = seen >= 0 && address.read(answer, seen) ? address.address() : null;
        return reported;
    }

    /** An allocation is for IPv4 unless the client asks for IPv6, which is all that some relays have (RFC 8656 7.2). */
    private StunMessage requestAllocation() throws ProbeFailedException {
        Attributes udp = into -> into.number(AttributeType.REQUESTED_TRANSPORT, UDP << 24);
        try {
            return authenticatedExchange(StunMethod.ALLOCATE, udp);
        } catch (ProbeFailedException refused) {
            if (refused.verdict().code() != ADDRESS_FAMILY_NOT_SUPPORTED) {
                throw refused;
            }
            return authenticatedExchange(StunMethod.ALLOCATE, into -> {
                udp.write(into);
                into.number(AttributeType.REQUESTED_ADDRESS_FAMILY, IPV6 << 24);
            });
        }
    }

    /**
     * Verifies without credentials that the relay answers. It first sends an Allocate request, which the relay records
     * and answers with an authentication challenge. It then sends a Binding request to learn this client's
     * server-reflexive address.
     */
    void ping() throws ProbeFailedException {
        exchange(StunMethod.ALLOCATE, into -> into.number(AttributeType.REQUESTED_TRANSPORT, UDP << 24));
        StunMessage answer = exchange(StunMethod.BINDING, into -> {});
        XorAddress address = new XorAddress();
        int seen = answer.find(AttributeType.XOR_MAPPED_ADDRESS);
        mapped = seen >= 0 && address.read(answer, seen) ? address.address() : null;
    }

    void permit(TransportAddress peer) throws ProbeFailedException {
        authenticatedExchange(
                StunMethod.CREATE_PERMISSION, into -> into.xorAddress(AttributeType.XOR_PEER_ADDRESS, peer));
    }

    /** Sends data to a peer without retransmission. */
    void send(TransportAddress peer, byte[] data) throws ProbeFailedException {
        ByteBuf into = Unpooled.buffer();
        writer.begin(into, StunMethod.SEND.type(StunClass.INDICATION), random.nextInt(), random.nextLong())
                .xorAddress(AttributeType.XOR_PEER_ADDRESS, peer)
                .value(AttributeType.DATA, data);
        write(writer.end());
    }

    /** Returns whether this data arrives from a peer within the timeout. */
    boolean receives(byte[] data, int millis) throws ProbeFailedException {
        return senderOf(data, millis) != null;
    }

    /**
     * Waits for a Data indication that carries {@code data}, and returns the address of the peer that sent it. Returns
     * null after {@code millis} milliseconds.
     */
    @Nullable
    TransportAddress senderOf(byte[] data, int millis) throws ProbeFailedException {
        long until = System.nanoTime() + millis * 1_000_000L;
        while (true) {
            int left = (int) ((until - System.nanoTime()) / 1_000_000);
            ByteBuf received = left <= 0 ? null : read(left);
            if (received == null) {
                return null;
            }
            boolean isData = message.read(received) && message.method() == StunMethod.DATA;
            byte[] value = isData ? message.value(AttributeType.DATA) : null;
            int peer = isData ? message.find(AttributeType.XOR_PEER_ADDRESS) : -1;
            XorAddress sender = new XorAddress();
            if (Arrays.equals(value, data) && peer >= 0 && sender.read(message, peer)) {
                return sender.address();
            }
        }
    }

    private StunMessage authenticatedExchange(StunMethod method, Attributes attributes) throws ProbeFailedException {
        for (int round = 0; round < 3; round++) {
            StunMessage answer = exchange(method, attributes);
            int code = code(answer);
            if (answer.messageClass() == StunClass.SUCCESS) {
                return answer;
            }
            boolean challenge = code == 401 && key == null;
            if (!challenge && code != 438) {
                throw new ProbeFailedException(refused(method, code));
            }
            byte[] newRealm = answer.value(AttributeType.REALM);
            byte[] newNonce = answer.value(AttributeType.NONCE);
            if (newRealm == null || newNonce == null) {
                throw new ProbeFailedException(RelayProbeResult.refused(
                        "relay " + target + " sent a challenge without a realm or nonce", code));
            }
            realm = newRealm;
            nonce = newNonce;
            key = LongTermKey.of(
                    PasswordAlgorithm.MD5,
                    login.username(),
                    new String(realm, StandardCharsets.UTF_8),
                    login.password());
        }
        throw new ProbeFailedException(
                RelayProbeResult.refused("relay " + target + " rejects every nonce as stale", 438));
    }

    private RelayProbeResult refused(StunMethod method, int code) {
        String explanation = switch (code) {
            case 300 -> "it is being drained, or is full";
            case 401 ->
                "it does not accept the probe's credentials: check that it has the same keys and "
                        + "that its clock is correct; \"turn refusals\" on its node shows the cause";
            case 403 -> "it may not relay to the other relay (\"turn refusals\" on its node names the rule)";
            case 486 -> "the quota of the probe's user or address is used up";
            case 508 -> "it has no free relay port, or is being drained and knows no alternate server";
            default -> "\"turn refusals\" on its node shows the cause";
        };
        return RelayProbeResult.refused(
                "refused: relay " + target + " answered " + code + " to " + method + ": " + explanation, code);
    }

    private static int code(StunMessage answer) {
        long code = answer.has(AttributeType.ERROR_CODE) ? codeAt(answer, answer.find(AttributeType.ERROR_CODE)) : 0;
        return (int) code;
    }

    private static int codeAt(StunMessage answer, int at) {
        return answer.length(at) < 4
                ? 0
                : (answer.bytes().getByte(at + 2) & 7) * 100 + answer.bytes().getUnsignedByte(at + 3);
    }

    private StunMessage exchange(StunMethod method, Attributes attributes) throws ProbeFailedException {
        int high = random.nextInt();
        long low = random.nextLong();
        int wait = INITIAL_TIMEOUT_MILLIS * timeoutFactor;
        long sent = System.nanoTime();
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            if (attempt == 0 || leg.isUnreliable()) {
                write(request(method, attributes, high, low));
                sent = System.nanoTime();
            }
            long until = System.nanoTime() + wait * 1_000_000L;
            ByteBuf received = read(wait);
            while (received != null) {
                if (message.read(received) && message.transactionHigh() == high && message.transactionLow() == low) {
                    roundTripMillis = (System.nanoTime() - sent) / 1_000_000;
                    return message;
                }
                int left = (int) ((until - System.nanoTime()) / 1_000_000);
                received = left <= 0 ? null : read(left);
            }
            wait *= 2;
        }
        throw unreachable("no answer to " + MAX_ATTEMPTS + " requests in "
                + INITIAL_TIMEOUT_MILLIS * timeoutFactor * ((1 << MAX_ATTEMPTS) - 1) + " ms");
    }

    private ByteBuf request(StunMethod method, Attributes attributes, int high, long low) {
        ByteBuf into = Unpooled.buffer();
        writer.begin(into, method.type(StunClass.REQUEST), high, low);
        attributes.write(writer);
        byte[] known = key;
        if (known != null) {
            writer.text(AttributeType.USERNAME, login.username())
                    .value(AttributeType.REALM, realm)
                    .value(AttributeType.NONCE, nonce)
                    .integrity(integrity, known);
        }
        return writer.fingerprint().end();
    }

    private void write(ByteBuf bytes) throws ProbeFailedException {
        try {
            leg.send(bytes);
        } catch (IOException failed) {
            throw unreachable(describe(failed));
        }
    }

    private @Nullable ByteBuf read(int millis) throws ProbeFailedException {
        try {
            return leg.receive(millis);
        } catch (IOException failed) {
            throw unreachable(describe(failed));
        }
    }

    /** Returns this client's server-reflexive address, or null before the relay has reported it. */
    @Nullable
    TransportAddress mapped() {
        return mapped;
    }

    /** Returns the round-trip time of the last request, or -1 if no response has arrived. */
    long roundTripMillis() {
        return roundTripMillis;
    }

    /** Ends the allocation, without waiting for an answer. */
    @Override
    public void close() throws IOException {
        if (relayed != null) {
            leg.send(request(
                    StunMethod.REFRESH,
                    into -> into.number(AttributeType.LIFETIME, 0),
                    random.nextInt(),
                    random.nextLong()));
        }
        leg.close();
    }
}
