package org.trestle.turn.relay;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;

/**
 * Manages TCP connections to peers (RFC 6062), each of which is connecting, waiting for the client's ConnectionBind, or
 * spliced. The first byte of a connection ID is the index of its event loop, and the other 24 bits are random. An ID is
 * useless without the credentials of its allocation.
 */
final class TcpPeerHandler {
    /**
     * The time within which the client must claim a new peer connection with ConnectionBind. Otherwise the connection
     * is closed (RFC 6062 sections 4.4 and 5.4).
     */
    static final long BIND_TIMEOUT_NANOS = 30_000_000_000L;

    private static final int ATTEMPT = StunMethod.CONNECTION_ATTEMPT.type(StunClass.INDICATION);

    private final int index;
    private final SecureRandom random;
    private final Relay.Dependencies dependencies;
    private final RelayCounters counters;
    private final TurnResponder answers;
    private final PermissionChannelBindHandler peers;
    private final Map<Integer, Link> links = new HashMap<>();

    /** The connection between one allocation and one peer. */
    private static final class Link {
        final int id;
        final Allocation allocation;
        final TransportAddress peer;

        @Nullable
        PeerConnection connection;

        boolean bound;
        long deadline;

        Link(int id, Allocation allocation, TransportAddress peer) {
            this.id = id;
            this.allocation = allocation;
            this.peer = peer;
        }
    }

    TcpPeerHandler(
            int index,
            SecureRandom random,
            Relay.Dependencies dependencies,
            RelayCounters counters,
            TurnResponder answers,
            PermissionChannelBindHandler peers) {
        this.index = index;
        this.random = random;
        this.dependencies = dependencies;
        this.counters = counters;
        this.answers = answers;
        this.peers = peers;
    }

    static int loopOf(int connectionId) {
        return connectionId >>> 24;
    }

    /** Handles a Connect request (RFC 6062 section 5.2). */
    void connect(AuthenticatedRequest request, Allocation allocation) {
        TcpRelayListenSocket listener = allocation.listener;
        if (listener == null) {
            answers.refuse(request, RelayRefusal.PEER_FORBIDDEN, "Connect on a UDP allocation");
            return;
        }
        int at = request.message().find(AttributeType.XOR_PEER_ADDRESS);
        RelayRefusal refusal =
                at < 0 ? RelayRefusal.BAD_REQUEST : peers.checkPeerAndPort(allocation, request.message(), at);
        if (refusal != null) {
            answers.refuse(request, refusal, at < 0 ? "no XOR-PEER-ADDRESS" : peers.errorDetail());
            return;
        }
        TransportAddress peer = peers.checkedPeer();
        List<Link> own = of(allocation);
        if (own.stream().anyMatch(link -> link.peer.equals(peer))) {
            answers.refuse(request, RelayRefusal.CONNECTION_EXISTS, peer.toString());
        } else if (own.size() >= dependencies.settings().maxConnections()) {
            answers.refuse(request, RelayRefusal.TOO_MANY_PERMISSIONS, "");
        } else {
            connect(request, listener, open(allocation, peer));
        }
    }

    /**
     * The data needed to answer a Connect request once the connection attempt ends. It is copied from the request,
     * whose buffer has been released by then.
     */
    private record PendingConnect(
            TurnClientTransport leg,
            int transactionHigh,
            long transactionLow,
            VerifiedCredential proof,
            boolean fingerprint) {
        PendingConnect(AuthenticatedRequest request) {
            this(
                    request.leg(),
                    request.message().transactionHigh(),
                    request.message().transactionLow(),
                    request.proof(),
                    request.message().has(AttributeType.FINGERPRINT));
        }
    }

    private void connect(AuthenticatedRequest request, TcpRelayListenSocket listener, Link link) {
        PendingConnect pending = new PendingConnect(request);
        if (!dependencies.sockets().connect(listener, link.peer, connection -> connected(pending, link, connection))) {
            links.remove(link.id);
            answers.refuse(request, RelayRefusal.NO_PORTS, RelayRefusal.NO_FILES);
        }
    }

    private void connected(PendingConnect pending, Link link, @Nullable PeerConnection connection) {
        if (links.get(link.id) != link) {
            // The allocation ended while the connection was being established, so discard the connection.
            if (connection != null) {
                connection.close();
            }
            return;
        }
        if (connection == null) {
            links.remove(link.id);
            answers.report(pending.leg(), pending.proof(), RelayRefusal.CONNECTION_FAILED, link.peer.toString());
            begin(pending, StunClass.ERROR).error(RelayRefusal.CONNECTION_FAILED.code());
            answers.finish(pending.leg(), pending.proof(), pending.fingerprint());
            return;
        }
        link.connection = connection;
        link.deadline = dependencies.clock().nanos() + BIND_TIMEOUT_NANOS;
        begin(pending, StunClass.SUCCESS).number(AttributeType.CONNECTION_ID, link.id);
        answers.finish(pending.leg(), pending.proof(), pending.fingerprint());
    }

    private StunWriter begin(PendingConnect pending, StunClass outcome) {
        return answers.begin(StunMethod.CONNECT.type(outcome), pending.transactionHigh(), pending.transactionLow());
    }

    /** Handles an incoming connection from a peer (RFC 6062 section 5.3). */
    void accepted(TcpRelayListenSocket listener, PeerConnection connection, TransportAddress peer) {
        Allocation allocation = listener.allocation;
        long now = dependencies.clock().nanos();
        if (allocation == null || !mayConnect(allocation, peer, now)) {
            counters.add(DropReason.NO_PERMISSION);
            connection.close();
            return;
        }
        Link link = open(allocation, peer);
        link.connection = connection;
        link.deadline = now + BIND_TIMEOUT_NANOS;
        answers.begin(ATTEMPT, random.nextInt(), random.nextLong())
                .xorAddress(AttributeType.XOR_PEER_ADDRESS, peer)
                .number(AttributeType.CONNECTION_ID, link.id);
        allocation.leg.send(answers.end());
    }

    private boolean mayConnect(Allocation allocation, TransportAddress peer, long now) {
        Permission permission = allocation.permissions.find(peer.high(), peer.low());
        return allocation.isOpen(now)
                && permission != null
                && permission.isAlive(now)
                && of(allocation).size() < dependencies.settings().maxConnections();
    }

    /** Handles a ConnectionBind request (RFC 6062 section 5.4). */
    void connectionBind(AuthenticatedRequest request) {
        StunMessage message = request.message();
        int at = message.find(AttributeType.CONNECTION_ID);
        Link link = at < 0 || message.length(at) != 4
                ? null
                : links.get(message.bytes().getInt(at));
        PeerConnection connection = link == null ? null : link.connection;
        if (link == null
                || connection == null
                || link.bound
                || !request.leg().transport().isStream()
                || request.leg().allocation != null) {
            answers.refuse(
                    request,
                    RelayRefusal.BAD_REQUEST,
                    "no pending peer connection with this ID can be bound to this client connection");
            return;
        }
        if (!link.allocation.user().username().equals(request.proof().user().username())) {
            answers.refuse(request, RelayRefusal.WRONG_CREDENTIALS, "");
            return;
        }
        link.bound = true;
        answers.success(request);
        answers.send(request);
        request.leg().splice(connection);
    }

    /** Removes a peer connection that has closed. */
    @SuppressWarnings("ReferenceEquality")
    void ended(PeerConnection connection) {
        links.values().removeIf(link -> link.connection == connection);
    }

    /** Closes all connections of an allocation that is ending (RFC 6062 section 5). */
    void end(Allocation allocation) {
        if (allocation.isTcp()) {
            of(allocation).forEach(this::close);
        }
    }

    void tick(long now) {
        List<Link> late = new ArrayList<>();
        for (Link link : links.values()) {
            if (link.connection != null && !link.bound && link.deadline - now <= 0) {
                late.add(link);
            }
        }
        late.forEach(this::close);
    }

    private void close(Link link) {
        links.remove(link.id);
        if (link.connection != null) {
            link.connection.close();
        }
    }

    private Link open(Allocation allocation, TransportAddress peer) {
        int id;
        do {
            id = (index << 24) | random.nextInt(1 << 24);
        } while (links.containsKey(id));
        Link link = new Link(id, allocation, peer);
        links.put(id, link);
        return link;
    }

    private List<Link> of(Allocation allocation) {
        List<Link> own = new ArrayList<>();
        for (Link link : links.values()) {
            if (link.allocation == allocation) {
                own.add(link);
            }
        }
        return own;
    }
}
