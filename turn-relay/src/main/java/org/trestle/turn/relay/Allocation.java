package org.trestle.turn.relay;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.stun.ErrorCode;
import org.trestle.turn.stun.StunMessage;

/** A TURN allocation (RFC 8656 section 3.2). It is confined to the event loop of its relay. */
public final class Allocation {
    private static final long DROP_REPORT_INTERVAL_NANOS = 10_000_000_000L;

    private final long id;
    private final RelayCredentials.KnownUser user;
    private final String keyLabel;
    private final TransportAddress openedFrom;
    private final long openedAtMillis;
    private final int transactionHigh;
    private final long transactionLow;

    TurnClientTransport leg;
    /**
     * The time at which the allocation expires. If it has both an IPv4 and an IPv6 relayed address, this is the later
     * of their expiry times.
     */
    long expiresAt;

    private long ipv4ExpiresAt;
    private long ipv6ExpiresAt;
    /** The lifetime granted in the Allocate response, kept for answering retransmissions. */
    int grantedSeconds;

    @Nullable
    RelaySocket ipv4;

    @Nullable
    RelaySocket ipv6;

    @Nullable
    TcpRelayListenSocket listener;

    @Nullable
    TransportAddress relayed;

    @Nullable
    TransportAddress relayedIpv6;
    /** The reason why one family of a dual allocation could not be allocated (ADDRESS-ERROR-CODE). */
    @Nullable
    ErrorCode addressError;

    @Nullable
    AddressFamily failedFamily;

    long reservationToken;
    byte @Nullable [] ticket;

    final PermissionTable permissions = new PermissionTable();
    final ChannelTable channels = new ChannelTable();
    final @Nullable BandwidthLimiter bandwidth;
    final @Nullable BandwidthLimiter userBandwidth;

    /** The index in the relay's list of allocations; -1 after the allocation has ended. */
    int index = -1;

    long packetsToPeer;
    long bytesToPeer;
    long packetsToClient;
    long bytesToClient;
    long packetsDropped;

    /** The reasons for which a dropped packet has been reported since {@link #dropsReportedSince}; null if none has. */
    private @Nullable Set<DropReason> reportedDrops;

    private long dropsReportedSince;

    Allocation(
            long id,
            AuthenticatedRequest request,
            @Nullable BandwidthLimiter bandwidth,
            @Nullable BandwidthLimiter userBandwidth,
            long openedAtMillis) {
        StunMessage message = request.message();
        this.id = id;
        this.leg = request.leg();
        this.user = request.proof().user();
        this.openedFrom = request.leg().fiveTuple().client();
        this.keyLabel = request.proof().keyLabel();
        this.bandwidth = bandwidth;
        this.userBandwidth = userBandwidth;
        this.openedAtMillis = openedAtMillis;
        this.transactionHigh = message.transactionHigh();
        this.transactionLow = message.transactionLow();
    }

    /** Returns an ID that is unique within this process. */
    public long id() {
        return id;
    }

    RelayCredentials.KnownUser user() {
        return user;
    }

    /**
     * Returns the address that the client had when it created the allocation. The per-address quota stays charged to
     * this address even after the client has moved (RFC 8016).
     */
    TransportAddress openedFrom() {
        return openedFrom;
    }

    boolean isOpen(long now) {
        return index >= 0 && expiresAt - now > 0;
    }

    /**
     * Sets the expiry time of the relayed address of {@code family} to {@code until}. If {@code family} is null, this
     * applies to both the IPv4 and the IPv6 address (RFC 8656 section 8.1).
     */
    void extend(@Nullable AddressFamily family, long until) {
        if (family != AddressFamily.IPV6) {
            ipv4ExpiresAt = until;
        }
        if (family != AddressFamily.IPV4) {
            ipv6ExpiresAt = until;
        }
        if (isDual()) {
            expiresAt = ipv4ExpiresAt - ipv6ExpiresAt > 0 ? ipv4ExpiresAt : ipv6ExpiresAt;
        } else {
            expiresAt = until;
        }
    }

    boolean isDual() {
        return ipv4 != null && ipv6 != null;
    }

    /**
     * For an allocation with both an IPv4 and an IPv6 relayed address, returns the address family that has expired
     * while the other is still valid. Otherwise returns null.
     */
    @Nullable
    AddressFamily expiredFamily(long now) {
        if (!isDual() || !isOpen(now)) {
            return null;
        }
        if (ipv4ExpiresAt - now <= 0) {
            return AddressFamily.IPV4;
        }
        return ipv6ExpiresAt - now <= 0 ? AddressFamily.IPV6 : null;
    }

    /** Returns true for the first packet that is dropped for this reason in each interval. */
    boolean isDropReportDue(DropReason reason, long now) {
        if (reportedDrops == null || now - dropsReportedSince >= DROP_REPORT_INTERVAL_NANOS) {
            reportedDrops = EnumSet.noneOf(DropReason.class);
            dropsReportedSince = now;
        }
        return reportedDrops.add(reason);
    }

    boolean isTcp() {
        return listener != null;
    }

    /**
     * Returns whether {@code request} is a retransmission of the request that created this allocation (RFC 8656 section
     * 5).
     */
    boolean wasCreatedBy(AuthenticatedRequest request) {
        StunMessage message = request.message();
        return message.transactionLow() == transactionLow
                && message.transactionHigh() == transactionHigh
                && request.proof().user().username().equals(user.username());
    }

    @Nullable
    RelaySocket socket(AddressFamily family) {
        return family == AddressFamily.IPV4 ? ipv4 : ipv6;
    }

    boolean has(AddressFamily family) {
        if (socket(family) != null) {
            return true;
        }
        return listener != null && relayed != null && relayed.family() == family;
    }

    AllocationView view(long now) {
        List<TransportAddress> addresses = new ArrayList<>(2);
        if (relayed != null) {
            addresses.add(relayed);
        }
        if (relayedIpv6 != null) {
            addresses.add(relayedIpv6);
        }
        return new AllocationView(
                id,
                leg.fiveTuple(),
                user.username(),
                user.account(),
                keyLabel,
                List.copyOf(addresses),
                openedAtMillis,
                Math.max(0, (expiresAt - now) / 1_000_000_000L),
                permissions.peers(now),
                new AllocationView.Counts(packetsToPeer, bytesToPeer, packetsToClient, bytesToClient, packetsDropped));
    }

    @Override
    public String toString() {
        return "Allocation[" + id + ", " + user.username() + "]";
    }
}
