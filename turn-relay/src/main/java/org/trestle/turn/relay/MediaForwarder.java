package org.trestle.turn.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.RelayCounters.Count;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.KnownAttributes;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;
import org.trestle.turn.stun.TurnFraming;
import org.trestle.turn.stun.XorAddress;

/**
 * Forwards media in both directions (RFC 8656 sections 11 and 12.5 to 12.7). Forwarding ChannelData allocates no
 * objects.
 */
final class MediaForwarder {
    private static final int SEND = StunMethod.SEND.type(StunClass.INDICATION);
    private static final int DATA = StunMethod.DATA.type(StunClass.INDICATION);
    private static final int ATTRIBUTE_HEADER = 4;
    /**
     * The largest peer payload that can be forwarded to a client. Together with the attributes and padding of an IPv6
     * Data indication, it must fit the 16-bit length field of a STUN message.
     */
    private static final int MAX_PAYLOAD = 0xffff - 2 * ATTRIBUTE_HEADER - 20 - 3;

    private final RelayClock clock;
    private final PeerPolicy policy;
    private final RelayEventListener events;
    private final @Nullable BandwidthLimiter total;
    private final RelayCounters counters;
    private final KnownAttributes known;
    private final ByteBufAllocator allocator;
    private final SplittableRandom transactions;
    private final StunWriter writer = new StunWriter();
    private final XorAddress address = new XorAddress();

    MediaForwarder(Relay.Dependencies dependencies, RelayCounters counters, KnownAttributes known, long seed) {
        this.clock = dependencies.clock();
        this.policy = dependencies.peers();
        this.events = dependencies.events();
        this.total = dependencies.quotas().totalBandwidth();
        this.counters = counters;
        this.known = known;
        this.allocator = dependencies.allocator();
        this.transactions = new SplittableRandom(seed);
    }

    /** Handles ChannelData from a client and takes ownership of {@code message}. */
    void channelData(TurnClientTransport leg, ByteBuf message) {
        Allocation allocation = leg.allocation;
        DropReason drop = allocation == null ? DropReason.NO_ALLOCATION : forward(allocation, message);
        if (drop != null) {
            drop(allocation, drop);
            message.release();
        }
    }

    /**
     * Forwards the payload, or returns the reason for dropping it. In that case the caller still owns {@code message}.
     */
    private @Nullable DropReason forward(Allocation allocation, ByteBuf message) {
        int start = message.readerIndex();
        if (message.readableBytes() < TurnFraming.CHANNEL_HEADER) {
            return DropReason.MALFORMED;
        }
        int length = message.getUnsignedShort(start + 2);
        if (length > message.readableBytes() - TurnFraming.CHANNEL_HEADER) {
            return DropReason.MALFORMED;
        }
        long now = clock.nanos();
        ChannelBinding binding = allocation.channels.find(message.getUnsignedShort(start));
        // Drop the message unless the channel is bound and its socket still belongs to this allocation. An allocation
        // with both IPv4 and IPv6 addresses may have released one of its sockets since the channel was bound.
        if (binding == null || !binding.isAlive(now) || binding.socket.allocation != allocation) {
            return DropReason.UNBOUND_CHANNEL;
        }
        if (binding.permission.dependsOnPort && !isStillAllowed(binding)) {
            return DropReason.PEER_DENIED;
        }
        DropReason drop = admit(allocation, binding.permission, now);
        drop = drop == null ? chargeBandwidth(allocation, true, length, now) : drop;
        if (drop == null) {
            int payload = start + TurnFraming.CHANNEL_HEADER;
            message.setIndex(payload, payload + length);
            toPeer(allocation, length);
            binding.socket.send(message, binding.peer, false);
        }
        return drop;
    }

    /**
     * Returns whether the peer policy still allows the channel's peer. If the peer is a relayed port on this host, the
     * relay may have closed that port since the channel was bound, and another process may now use it.
     */
    private boolean isStillAllowed(ChannelBinding binding) {
        long changes = policy.version();
        if (changes == binding.checkedPolicyVersion) {
            return true;
        }
        Permission peer = binding.permission;
        if (policy.denialReason(peer.high, peer.low, binding.port(), false) != null) {
            return false;
        }
        binding.checkedPolicyVersion = changes;
        return true;
    }

    /** Handles a parsed Send indication and takes ownership of {@code bytes}, the buffer that contains it. */
    void send(TurnClientTransport leg, StunMessage message, ByteBuf bytes) {
        Allocation allocation = leg.allocation;
        DropReason drop = allocation == null ? DropReason.NO_ALLOCATION : forward(allocation, message, bytes);
        if (drop != null) {
            drop(allocation, drop);
            bytes.release();
        }
    }

    private @Nullable DropReason forward(Allocation allocation, StunMessage message, ByteBuf bytes) {
        int peer = message.find(AttributeType.XOR_PEER_ADDRESS);
        int data = message.find(AttributeType.DATA);
        if (peer < 0 || data < 0 || !address.read(message, peer) || address.port() == 0 || known.anyUnknown(message)) {
            return DropReason.UNUSABLE_INDICATION;
        }
        boolean ipv4Mapped =
                address.family() == AddressFamily.IPV6 && TransportAddress.isIpv4(address.high(), address.low());
        RelaySocket socket = ipv4Mapped ? null : allocation.socket(address.family());
        if (socket == null) {
            return DropReason.UNUSABLE_INDICATION;
        }
        // DONT-FRAGMENT is ignored if the client or the peer uses IPv6 (RFC 8656 section 13).
        boolean dontFragment = address.family() == AddressFamily.IPV4
                && allocation.leg.fiveTuple().client().isIpv4()
                && message.has(AttributeType.DONT_FRAGMENT);
        long now = clock.nanos();
        Permission permission = allocation.permissions.find(address.high(), address.low());
        if (permission == null) {
            return DropReason.NO_PERMISSION;
        }
        if (permission.dependsOnPort && isPortDenied(allocation, permission)) {
            return DropReason.PEER_DENIED;
        }
        int length = message.length(data);
        DropReason drop = admit(allocation, permission, now);
        drop = drop == null ? chargeBandwidth(allocation, true, length, now) : drop;
        if (drop == null) {
            bytes.setIndex(data, data + length);
            toPeer(allocation, length);
            socket.send(bytes, permission.at(address.port()), dontFragment);
        }
        return drop;
    }

    /** An indication has no error response, so only the report tells anybody why no media flows. */
    private boolean isPortDenied(Allocation allocation, Permission permission) {
        String denial = policy.denialReason(address.high(), address.low(), address.port(), false);
        if (denial != null && !permission.isDenialReported) {
            permission.isDenialReported = true;
            events.refused(
                    allocation.leg.fiveTuple(),
                    allocation.user().username(),
                    RelayRefusal.PEER_FORBIDDEN,
                    address.address() + ": " + denial);
        }
        return denial != null;
    }

    /** Handles a datagram from a peer and takes ownership of {@code payload}. */
    void fromPeer(RelaySocket socket, long high, long low, int port, ByteBuf payload) {
        Allocation allocation = socket.allocation;
        if (allocation == null) {
            drop(null, DropReason.NO_ALLOCATION);
            payload.release();
            return;
        }
        long now = clock.nanos();
        ChannelBinding binding = allocation.channels.find(high, low, port);
        if (binding != null && !binding.isAlive(now)) {
            binding = null; // Its permission may have been removed, and installed again as another object.
        }
        Permission permission = binding != null ? binding.permission : allocation.permissions.find(high, low);
        int length = payload.readableBytes();
        DropReason drop = length > MAX_PAYLOAD ? DropReason.TOO_LARGE : DropReason.NO_PERMISSION;
        if (permission != null && length <= MAX_PAYLOAD) {
            drop = admit(allocation, permission, now);
            drop = drop == null ? chargeBandwidth(allocation, false, length, now) : drop;
            if (drop == null && !permission.isTrafficReported) {
                permission.isTrafficReported = true;
                events.receivedFromPeer(
                        TransportAddress.ip(high, low), allocation.user().account());
            }
        }
        if (drop != null) {
            drop(allocation, drop);
            payload.release();
            return;
        }
        allocation.packetsToClient++;
        allocation.bytesToClient += length;
        counters.add(Count.PACKETS_TO_CLIENT, 1);
        counters.add(Count.BYTES_TO_CLIENT, length);
        TurnClientTransport leg = allocation.leg;
        if (binding != null) {
            leg.send(
                    channelData(binding.number, payload, length, leg.transport().isStream()));
        } else {
            leg.send(dataIndication(high, low, port, payload, length));
        }
    }

    /** Forwards an ICMP error about a datagram that {@code socket} sent (RFC 8656 section 11.5). */
    void icmp(RelaySocket socket, long high, long low, int port, int type, int code, int data) {
        Allocation allocation = socket.allocation;
        long now = clock.nanos();
        if (allocation == null || !allocation.isOpen(now) || !isForClients(TransportAddress.isIpv4(high, low), type)) {
            return;
        }
        Permission permission = allocation.permissions.find(high, low);
        if (permission == null || !permission.isAlive(now)) {
            return;
        }
        ByteBuf out = allocator.buffer(64);
        writer.begin(out, DATA, transactions.nextInt(), transactions.nextLong())
                .xorAddress(AttributeType.XOR_PEER_ADDRESS, high, low, port)
                .longNumber(
                        AttributeType.ICMP,
                        ((long) ((type & 0x7f) << 9 | (code & 0x1ff)) << 32) | (data & 0xffff_ffffL))
                .end();
        allocation.leg.send(out);
    }

    /** Returns whether the type is Destination Unreachable, Time Exceeded or Packet Too Big (RFC 8656 section 11.5). */
    private static boolean isForClients(boolean ipv4, int type) {
        return ipv4 ? type == 3 || type == 11 : type >= 1 && type <= 3;
    }

    private static @Nullable DropReason admit(Allocation allocation, Permission permission, long now) {
        if (!allocation.isOpen(now)) {
            return DropReason.NO_ALLOCATION;
        }
        return permission.isAlive(now) ? null : DropReason.NO_PERMISSION;
    }

    /** Charges a packet to the bandwidth limits for its direction. */
    private @Nullable DropReason chargeBandwidth(Allocation allocation, boolean toPeer, int length, long now) {
        if (allocation.bandwidth != null && !allocation.bandwidth.tryAcquire(toPeer, length, now)) {
            return DropReason.ALLOCATION_BANDWIDTH;
        }
        if (allocation.userBandwidth != null && !allocation.userBandwidth.tryAcquire(toPeer, length, now)) {
            return DropReason.USER_BANDWIDTH;
        }
        return total != null && !total.tryAcquire(toPeer, length, now) ? DropReason.TOTAL_BANDWIDTH : null;
    }

    private ByteBuf channelData(int number, ByteBuf payload, int length, boolean stream) {
        int padding = stream ? -length & 3 : 0;
        ByteBuf out = withHeadroom(payload, TurnFraming.CHANNEL_HEADER, padding);
        int start = out.readerIndex() - TurnFraming.CHANNEL_HEADER;
        out.setShort(start, number).setShort(start + 2, length).readerIndex(start);
        return out.writeZero(padding);
    }

    private ByteBuf dataIndication(long high, long low, int port, ByteBuf payload, int length) {
        int addressLength = TransportAddress.isIpv4(high, low) ? 8 : 20;
        int before = TurnFraming.STUN_HEADER + ATTRIBUTE_HEADER + addressLength + ATTRIBUTE_HEADER;
        int padding = -length & 3;
        ByteBuf out = withHeadroom(payload, before, padding);
        int start = out.readerIndex() - before;
        int end = out.writerIndex();
        out.setIndex(start, start);
        writer.begin(out, DATA, transactions.nextInt(), transactions.nextLong())
                .xorAddress(AttributeType.XOR_PEER_ADDRESS, high, low, port);
        out.writeShort(AttributeType.DATA).writeShort(length).writerIndex(end).writeZero(padding);
        return writer.end();
    }

    /**
     * Returns {@code payload}, or a copy, with the given number of writable bytes before and after it. Takes ownership
     * of {@code payload}.
     */
    private ByteBuf withHeadroom(ByteBuf payload, int before, int after) {
        if (payload.readerIndex() >= before && payload.writableBytes() >= after && !payload.isReadOnly()) {
            return payload;
        }
        ByteBuf copy = allocator.buffer(before + payload.readableBytes() + after);
        copy.setIndex(before, before).writeBytes(payload);
        payload.release();
        return copy;
    }

    private void toPeer(Allocation allocation, int length) {
        allocation.packetsToPeer++;
        allocation.bytesToPeer += length;
        counters.add(Count.PACKETS_TO_PEER, 1);
        counters.add(Count.BYTES_TO_PEER, length);
    }

    private void drop(@Nullable Allocation allocation, DropReason reason) {
        counters.add(reason);
        if (allocation != null) {
            allocation.packetsDropped++;
            if (allocation.isDropReportDue(reason, clock.nanos())) {
                events.dropped(
                        allocation.leg.fiveTuple(), allocation.user().username(), reason, allocation.packetsDropped);
            }
        }
    }

    static boolean isSend(StunMessage message) {
        return message.type() == SEND;
    }
}
