package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.TurnFraming;
import org.trestle.turn.stun.XorAddress;

/** Handles CreatePermission and ChannelBind requests (RFC 8656 sections 10.2 and 12.2). */
final class PermissionChannelBindHandler {
    private static final String UNREADABLE = "malformed XOR-PEER-ADDRESS";

    private final Relay.Dependencies dependencies;
    private final TurnResponder answers;
    private final XorAddress peer = new XorAddress();

    /** The reason why the most recently checked peer was refused. */
    private String errorDetail = "";

    PermissionChannelBindHandler(Relay.Dependencies dependencies, TurnResponder answers) {
        this.dependencies = dependencies;
        this.answers = answers;
    }

    /**
     * Handles CreatePermission. All addresses are checked before the first permission is installed, so that a refusal
     * changes nothing.
     */
    void createPermission(AuthenticatedRequest request, Allocation allocation) {
        StunMessage message = request.message();
        int peers = 0;
        int fresh = 0;
        for (int i = 0; i < message.attributes(); i++) {
            if (message.attribute(i) == AttributeType.XOR_PEER_ADDRESS) {
                RelayRefusal refusal = checkPeer(allocation, message, message.offset(i), PeerPolicy.ANY_PORT);
                if (refusal != null) {
                    answers.refuse(request, refusal, errorDetail);
                    return;
                }
                peers++;
                fresh += allocation.permissions.find(peer.high(), peer.low()) == null ? 1 : 0;
            }
        }
        if (peers == 0) {
            answers.refuse(request, RelayRefusal.BAD_REQUEST, "no XOR-PEER-ADDRESS");
        } else if (!hasRoom(allocation, fresh)) {
            answers.refuse(request, RelayRefusal.TOO_MANY_PERMISSIONS, "");
        } else {
            permitAll(allocation, message);
            answers.success(request);
            answers.send(request);
        }
    }

    private void permitAll(Allocation allocation, StunMessage message) {
        for (int i = 0; i < message.attributes(); i++) {
            if (message.attribute(i) == AttributeType.XOR_PEER_ADDRESS && peer.read(message, message.offset(i))) {
                permit(allocation, peer);
            }
        }
    }

    void channelBind(AuthenticatedRequest request, Allocation allocation) {
        StunMessage message = request.message();
        int number = (int) message.number(AttributeType.CHANNEL_NUMBER, 2, 4);
        int at = message.find(AttributeType.XOR_PEER_ADDRESS);
        if (allocation.isTcp()) {
            answers.refuse(request, RelayRefusal.PEER_FORBIDDEN, "ChannelBind on a TCP allocation");
            return;
        }
        if (at < 0 || number < TurnFraming.FIRST_CHANNEL || number > TurnFraming.LAST_CHANNEL) {
            answers.refuse(request, RelayRefusal.BAD_REQUEST, "a peer and a channel of 0x4000 to 0x7FFF are needed");
            return;
        }
        long policyVersion = dependencies.peers().version();
        RelayRefusal refusal = checkPeerAndPort(allocation, message, at);
        if (refusal != null) {
            answers.refuse(request, refusal, errorDetail);
            return;
        }
        refusal = bind(allocation, number, peer.family(), policyVersion);
        if (refusal != null) {
            answers.refuse(request, refusal, errorDetail);
            return;
        }
        answers.success(request);
        answers.send(request);
    }

    /**
     * Parses the peer address at offset {@code at} of the message, and checks whether {@code allocation} may reach that
     * peer. Returns the reason for a refusal, or null on success. After a success, {@link #peer} holds the parsed
     * address.
     */
    @Nullable
    RelayRefusal checkPeer(Allocation allocation, StunMessage message, int at, int port) {
        errorDetail = "";
        if (!peer.read(message, at)) {
            errorDetail = UNREADABLE;
            return RelayRefusal.BAD_REQUEST;
        }
        if (!allocation.has(peer.family())) {
            return RelayRefusal.PEER_FAMILY;
        }
        if (peer.family() == AddressFamily.IPV6 && TransportAddress.isIpv4(peer.high(), peer.low())) {
            errorDetail = "an IPv4 address in IPv6 form: " + peer.address();
            return RelayRefusal.PEER_FORBIDDEN;
        }
        String denial = dependencies.peers().denialReason(peer.high(), peer.low(), port, allocation.isTcp());
        if (denial != null) {
            errorDetail = peer.address() + ": " + denial;
            return RelayRefusal.PEER_FORBIDDEN;
        }
        return null;
    }

    /**
     * Like {@link #checkPeer}, but for the destination of a packet or connection: the port is checked too, and must not be
     * 0.
     */
    @Nullable
    RelayRefusal checkPeerAndPort(Allocation allocation, StunMessage message, int at) {
        errorDetail = "";
        boolean readable = peer.read(message, at);
        if (readable && peer.port() != 0) {
            return checkPeer(allocation, message, at, peer.port());
        }
        errorDetail = readable ? "port 0 of " + peer.address() : UNREADABLE;
        return RelayRefusal.BAD_REQUEST;
    }

    /** Returns the peer that {@link #checkPeer} last accepted. */
    TransportAddress checkedPeer() {
        return peer.address();
    }

    String errorDetail() {
        return errorDetail;
    }

    private @Nullable RelayRefusal bind(Allocation allocation, int number, AddressFamily family, long policyVersion) {
        long now = dependencies.clock().nanos();
        allocation.channels.sweep(now);
        ChannelBinding binding = allocation.channels.find(number);
        ChannelBinding samePeer = allocation.channels.find(peer.high(), peer.low(), peer.port());
        if (binding != samePeer) {
            errorDetail =
                    binding != null ? "the channel is bound to another peer" : "the peer is bound to another channel";
            return RelayRefusal.BAD_REQUEST;
        }
        RelaySocket socket = allocation.socket(family);
        if (socket == null) {
            return RelayRefusal.PEER_FAMILY;
        }
        boolean newPermission = allocation.permissions.find(peer.high(), peer.low()) == null;
        boolean fullOfChannels = binding == null
                && allocation.channels.size() >= dependencies.settings().maxChannels();
        if (fullOfChannels || !hasRoom(allocation, newPermission ? 1 : 0)) {
            return RelayRefusal.TOO_MANY_PERMISSIONS;
        }
        Permission permission = permit(allocation, peer);
        if (binding == null) {
            binding = new ChannelBinding(number, permission, permission.at(peer.port()), socket);
            allocation.channels.add(binding);
        }
        binding.expiresAt = now + ChannelBinding.LIFETIME_NANOS;
        permission.refresh(binding.expiresAt);
        binding.checkedPolicyVersion = policyVersion;
        return null;
    }

    private boolean hasRoom(Allocation allocation, int more) {
        int limit = dependencies.settings().maxPermissions();
        if (more > 0 && allocation.permissions.size() + more > limit) {
            allocation.permissions.sweep(dependencies.clock().nanos());
        }
        return more == 0 || allocation.permissions.size() + more <= limit;
    }

    private Permission permit(Allocation allocation, XorAddress address) {
        long now = dependencies.clock().nanos();
        Permission permission = allocation.permissions.find(address.high(), address.low());
        if (permission == null) {
            boolean dependsOnPort = dependencies.peers().dependsOnPort(address.high(), address.low());
            permission = new Permission(address.high(), address.low(), dependsOnPort, now);
            allocation.permissions.add(permission);
        }
        permission.refresh(now + Permission.LIFETIME_NANOS);
        return permission;
    }
}
