package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.KnownAttributes;
import org.trestle.turn.stun.MessageIntegrity;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunFingerprint;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.TurnFraming;

/**
 * The TURN protocol logic of one event loop. All calls must come from that loop. It receives bytes from clients and
 * peers and sends through {@link TurnClientTransport} and {@link RelaySocket}. No input causes an exception.
 *
 * <p>The media path allocates no objects: ChannelData finds its binding by number, a peer's datagram finds its
 * permission by address, and the ChannelData header is written into the headroom before the payload.
 */
public final class Relay {
    /**
     * The number of bytes that should be free before the payload passed to {@link #fromPeer}, enough for the header of
     * an IPv6 Data indication.
     */
    public static final int HEADROOM = 64;

    /**
     * The dependencies of a relay. All event loops share them, except for {@code sockets}, {@code clock} and
     * {@code allocator}.
     */
    public record Dependencies(
            RelaySettings settings,
            RelaySockets sockets,
            PortPool ports,
            NonceSecret nonceSecret,
            RelayCredentials credentials,
            PeerPolicy peers,
            RelayQuotas quotas,
            AlternateServers alternates,
            CrossLoopRequestForwarder neighbours,
            RelayEventListener events,
            RelayClock clock,
            ByteBufAllocator allocator) {}

    private static final KnownAttributes KNOWN = new KnownAttributes(
            AttributeType.MAPPED_ADDRESS,
            AttributeType.USERNAME,
            AttributeType.MESSAGE_INTEGRITY,
            AttributeType.ERROR_CODE,
            AttributeType.UNKNOWN_ATTRIBUTES,
            AttributeType.CHANNEL_NUMBER,
            AttributeType.LIFETIME,
            AttributeType.XOR_PEER_ADDRESS,
            AttributeType.DATA,
            AttributeType.REALM,
            AttributeType.NONCE,
            AttributeType.XOR_RELAYED_ADDRESS,
            AttributeType.REQUESTED_ADDRESS_FAMILY,
            AttributeType.EVEN_PORT,
            AttributeType.REQUESTED_TRANSPORT,
            AttributeType.MESSAGE_INTEGRITY_SHA256,
            AttributeType.PASSWORD_ALGORITHM,
            AttributeType.USERHASH,
            AttributeType.XOR_MAPPED_ADDRESS,
            AttributeType.RESERVATION_TOKEN);

    private final int index;
    private final Dependencies dependencies;
    private final RelayCounters counters = new RelayCounters();
    private final KnownAttributes known;
    private final StunMessage message = new StunMessage();
    private final TurnResponder answers;
    private final TurnAuthenticator authenticator;
    private final MediaForwarder media;
    private final AllocationTable allocations;
    private final PortReservations reservations;
    private final TcpPeerHandler tcpPeers;
    private final AllocateHandler allocate;
    private final RefreshHandler refresh;
    private final PermissionChannelBindHandler peers;
    private NatBypassRoutes routes = NatBypassRoutes.NONE;

    /**
     * @param index the index of this event loop among those that share the ports, 0 to 255
     * @param random a cryptographic source for tokens, tickets and IDs
     */
    public Relay(int index, Dependencies dependencies, SecureRandom random) {
        if (index < 0 || index > 0xff) {
            throw new IllegalArgumentException("the relay index must be 0 to 255, not " + index);
        }
        this.index = index;
        this.dependencies = dependencies;
        this.known = known(dependencies);
        TurnNonces nonces = new TurnNonces(dependencies.settings().nonceLifetime(), dependencies.nonceSecret());
        ChallengeRateLimiter limit = new ChallengeRateLimiter(
                dependencies.settings().challengesPerSecond(),
                dependencies.clock().nanos(),
                random);
        MessageIntegrity integrity = new MessageIntegrity();
        RelaySocketAllocator endpoints = new RelaySocketAllocator(dependencies.ports(), dependencies.sockets());
        MobilityTickets tickets = new MobilityTickets(index, random);
        answers = new TurnResponder(dependencies, counters, nonces, limit, integrity);
        authenticator = new TurnAuthenticator(dependencies, nonces, integrity, answers);
        media = new MediaForwarder(dependencies, counters, known, random.nextLong());
        peers = new PermissionChannelBindHandler(dependencies, answers);
        tcpPeers = new TcpPeerHandler(index, random, dependencies, counters, answers, peers);
        allocations = new AllocationTable(dependencies, counters, endpoints, tcpPeers);
        reservations = new PortReservations(index, random, endpoints, dependencies.quotas());
        allocate = new AllocateHandler(dependencies, answers, allocations, endpoints, reservations, tickets);
        refresh = new RefreshHandler(dependencies, answers, allocations, tickets, allocate);
    }

    private static KnownAttributes known(Dependencies dependencies) {
        KnownAttributes known = KNOWN;
        if (dependencies.sockets().canSetDontFragment()) {
            known = known.and(AttributeType.DONT_FRAGMENT);
        }
        return dependencies.settings().tcpRelay() ? known.and(AttributeType.CONNECTION_ID) : known;
    }

    /**
     * Handles one complete message from a client: a datagram, or one stream frame as delimited by
     * {@link org.trestle.turn.stun.TurnFraming#frameLength}. Takes ownership of {@code bytes}.
     */
    public void fromClient(TurnClientTransport leg, ByteBuf bytes) {
        if (bytes.isReadable() && TurnFraming.isChannelData(bytes.getByte(bytes.readerIndex()))) {
            media.channelData(leg, bytes);
            return;
        }
        if (!message.read(bytes)) {
            handleUnparsable(leg, bytes);
        } else if (!StunFingerprint.isValidOrAbsent(message)) {
            counters.add(DropReason.MALFORMED);
        } else if (!isForThisServer()) {
            counters.add(DropReason.NOT_FOR_A_SERVER);
        } else if (message.hasTooManyAttributes()) {
            handleTooManyAttributes(leg);
        } else if (MediaForwarder.isSend(message)) {
            media.send(leg, message, bytes);
            message.clear();
            return;
        } else {
            counters.add(RelayCounters.Count.REQUESTS, 1);
            request(leg, bytes);
        }
        message.clear();
        bytes.release();
    }

    /**
     * Handles bytes that are not a valid RFC 8489 message. They are either a classic STUN Binding request or are
     * dropped.
     */
    private void handleUnparsable(TurnClientTransport leg, ByteBuf bytes) {
        if (message.readClassicBinding(bytes)) {
            counters.add(RelayCounters.Count.REQUESTS, 1);
            answers.binding(leg, message, known);
        } else {
            counters.add(StunMessage.looksLikeStun(bytes) ? DropReason.MALFORMED : DropReason.GARBAGE);
        }
    }

    /**
     * Returns whether a server handles this combination of method and class. Other messages are silently discarded (RFC
     * 8489 section 6.3), because they may not be STUN at all.
     */
    private boolean isForThisServer() {
        StunMethod method = message.method();
        boolean request = message.messageClass() == StunClass.REQUEST && method != null && method.hasRequests();
        return request || MediaForwarder.isSend(message);
    }

    /**
     * Rejects a message that has more attributes than the parser's limit. A request gets an error response, and any
     * other message is dropped. The response is unsigned, because an incompletely parsed request cannot be
     * authenticated.
     */
    private void handleTooManyAttributes(TurnClientTransport leg) {
        if (message.messageClass() == StunClass.REQUEST) {
            counters.add(RelayCounters.Count.REQUESTS, 1);
            answers.refuseUnauthenticated(
                    leg,
                    message,
                    null,
                    RelayRefusal.BAD_REQUEST,
                    "more than " + StunMessage.MAX_ATTRIBUTES + " attributes in one request");
        } else {
            counters.add(DropReason.MALFORMED);
        }
    }

    private void request(TurnClientTransport leg, ByteBuf bytes) {
        StunMethod method = Objects.requireNonNull(message.method(), "requests without a known method are discarded");
        if (method == StunMethod.BINDING) {
            answers.binding(leg, message, known);
            return;
        }
        VerifiedCredential proof = authenticator.authenticate(leg, message);
        if (proof == null) {
            endWithdrawn(leg);
            return;
        }
        AuthenticatedRequest request = new AuthenticatedRequest(leg, message, proof);
        if (known.anyUnknown(message)) {
            answers.unknownAttributes(request, known);
            return;
        }
        int owningLoop = owningLoop(leg, method);
        if (owningLoop == index || !dependencies.neighbours().forward(owningLoop, leg, bytes)) {
            handle(method, request);
        }
    }

    /**
     * Ends the client's allocation if the operator has invalidated its credentials, for example by revoking the user.
     * This is the case if the request that was just refused was correctly signed with invalidated credentials, and
     * carried the allocation's username.
     */
    private void endWithdrawn(TurnClientTransport leg) {
        Allocation allocation = leg.allocation;
        String withdrawn = authenticator.withdrawn();
        if (allocation != null && allocation.user().username().equals(withdrawn)) {
            allocations.end(allocation, "its credentials were withdrawn");
        }
    }

    /**
     * Returns the index of the event loop that must handle a request. A request that contains a reservation token,
     * mobility ticket or connection ID belongs to the loop that issued that value. Other requests are handled on this
     * loop.
     */
    private int owningLoop(TurnClientTransport leg, StunMethod method) {
        if (leg.allocation != null) {
            return index;
        }
        int at;
        return switch (method) {
            case ALLOCATE -> {
                at = message.find(AttributeType.RESERVATION_TOKEN);
                yield at >= 0 && message.length(at) == 8
                        ? PortReservations.loopOf(message.bytes().getLong(at))
                        : index;
            }
            case REFRESH -> {
                byte[] ticket = message.value(AttributeType.MOBILITY_TICKET);
                int loop = ticket == null ? -1 : MobilityTickets.loopOf(ticket);
                yield loop >= 0 ? loop : index;
            }
            case CONNECTION_BIND -> {
                at = message.find(AttributeType.CONNECTION_ID);
                yield at >= 0 && message.length(at) == 4
                        ? TcpPeerHandler.loopOf(message.bytes().getInt(at))
                        : index;
            }
            default -> index;
        };
    }

    private void handle(StunMethod method, AuthenticatedRequest request) {
        switch (method) {
            case ALLOCATE -> allocate.handle(request);
            case REFRESH -> refresh.handle(request);
            case CONNECTION_BIND -> tcpPeers.connectionBind(request);
            default -> handleAllocationRequest(method, request);
        }
    }

    private void handleAllocationRequest(StunMethod method, AuthenticatedRequest request) {
        Allocation allocation = request.leg().allocation;
        if (allocation == null || !allocation.isOpen(dependencies.clock().nanos())) {
            answers.refuse(request, RelayRefusal.ALLOCATION_MISMATCH, "no allocation on this five-tuple");
        } else if (!allocation.user().username().equals(request.proof().user().username())) {
            answers.refuse(request, RelayRefusal.WRONG_CREDENTIALS, "");
        } else if (method == StunMethod.CREATE_PERMISSION) {
            peers.createPermission(request, allocation);
        } else if (method == StunMethod.CHANNEL_BIND) {
            peers.channelBind(request, allocation);
        } else {
            tcpPeers.connect(request, allocation);
        }
    }

    /**
     * Handles a datagram from a peer. The address has the form used by {@link org.trestle.base.address.TransportAddress}.
     * Takes ownership of {@code payload}, and may overwrite {@link #HEADROOM} bytes before its reader index, if
     * present, and 3 bytes after its writer index.
     */
    public void fromPeer(RelaySocket socket, long high, long low, int port, ByteBuf payload) {
        TransportAddress advertised = advertisedSource(socket.allocation, high, low, port);
        if (advertised == null) {
            media.fromPeer(socket, high, low, port, payload);
        } else {
            media.fromPeer(socket, advertised.high(), advertised.low(), port, payload);
        }
    }

    private @Nullable TransportAddress advertisedSource(@Nullable Allocation receiver, long high, long low, int port) {
        return receiver == null ? null : routes.sourceFor(receiver, dependencies.ports(), high, low, port);
    }

    /** Handles a connection accepted from a peer (RFC 6062 section 5.3). */
    public void fromPeer(TcpRelayListenSocket listener, PeerConnection connection) {
        TransportAddress peer = connection.peer();
        TransportAddress advertised = advertisedSource(listener.allocation, peer.high(), peer.low(), peer.port());
        tcpPeers.accepted(listener, connection, advertised == null ? peer : advertised.withPort(peer.port()));
    }

    /**
     * Handles an ICMP error for a datagram that {@code socket} sent to this peer (RFC 8656 section 11.5).
     *
     * @param data the next hop's MTU for Packet Too Big, otherwise 0 (RFC 8656 section 18.13)
     */
    public void icmp(RelaySocket socket, long high, long low, int port, int type, int code, int data) {
        TransportAddress advertised = advertisedSource(socket.allocation, high, low, port);
        if (advertised == null) {
            media.icmp(socket, high, low, port, type, code, data);
        } else {
            media.icmp(socket, advertised.high(), advertised.low(), port, type, code, data);
        }
    }

    /** Handles the closing of a peer's connection, before or after it was spliced. */
    public void peerClosed(PeerConnection connection) {
        tcpPeers.ended(connection);
    }

    /**
     * Handles the closing of a client's connection. Its allocation ends unless the client may resume it from another
     * address (RFC 8016).
     */
    public void clientClosed(TurnClientTransport leg) {
        Allocation allocation = leg.allocation;
        if (allocation != null && allocation.ticket == null) {
            allocations.end(allocation, "the client's connection closed");
        }
    }

    /**
     * Removes expired state. Call this about once per second. Expired state is never used, however late the call is.
     */
    public void tick() {
        long now = dependencies.clock().nanos();
        allocations.tick(now);
        reservations.tick(now);
        tcpPeers.tick(now);
    }

    /** Passes a snapshot of each allocation to {@code reader}. */
    public void forEach(Consumer<AllocationView> reader) {
        allocations.forEach(reader);
    }

    /** Ends the allocation with this ID if it belongs to this relay. */
    public boolean end(long allocationId, String reason) {
        return allocations.end(allocationId, reason);
    }

    /**
     * Ends the allocations of the UDP and DTLS clients that use the listening address {@code server}.
     *
     * @return the number of allocations that ended
     */
    public int endDatagramsTo(TransportAddress server, String reason) {
        return allocations.endDatagramsTo(server, reason);
    }

    /** Sets the addresses advertised for new allocations. Null disables an address family. */
    public void advertise(@Nullable TransportAddress ipv4, @Nullable TransportAddress ipv6) {
        allocate.advertise(ipv4, ipv6);
    }

    /**
     * Returns the mapping from the public to the private addresses of relays behind a NAT. The peer-facing sockets use
     * it to translate the destinations of outgoing packets.
     */
    public NatBypassRoutes directRoutes() {
        return routes;
    }

    public void setDirectRoutes(NatBypassRoutes current) {
        routes = current;
    }

    /** Ends all allocations and reservations. */
    public void close(String reason) {
        allocations.close(reason);
        reservations.close();
    }

    public RelayCounters counters() {
        return counters;
    }
}
