package org.trestle.turn.relay;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * The settings of a relay, other than credentials and peer rules. Times are in seconds, and defaults are in
 * parentheses.
 *
 * @param realm 1 to 12 bytes; a longer realm would make the response to a client's first packet more than twice as
 *     large as that packet, which would allow amplification attacks
 * @param publicIpv4 the IPv4 address advertised in relayed addresses, whose port is ignored. Behind a 1:1 NAT it is the
 *     external address; null disables IPv4 relayed addresses
 * @param publicIpv6 the same for IPv6
 * @param defaultLifetime the lifetime of an allocation unless the client requests more (RFC 8656 section 3.2: 600)
 * @param maxLifetime the maximum lifetime granted (3600)
 * @param nonceLifetime the time after which a client needs a new nonce (600)
 * @param maxPermissions the maximum number of permissions per allocation (128)
 * @param maxChannels the maximum number of channels per allocation (128)
 * @param maxConnections the maximum number of peer connections per RFC 6062 allocation (64)
 * @param bytesPerSecond the bandwidth of one allocation in each direction; 0 for no limit
 * @param mobility whether RFC 8016 is offered
 * @param tcpRelay whether RFC 6062 is offered
 * @param challengesPerSecond the number of unauthenticated UDP requests answered per second and per /24 (IPv4) or /48
 *     (IPv6)
 */
public record RelaySettings(
        String realm,
        @Nullable TransportAddress publicIpv4,
        @Nullable TransportAddress publicIpv6,
        int defaultLifetime,
        int maxLifetime,
        int nonceLifetime,
        int maxPermissions,
        int maxChannels,
        int maxConnections,
        long bytesPerSecond,
        boolean mobility,
        boolean tcpRelay,
        int challengesPerSecond) {

    /** The maximum length of the realm in UTF-8 bytes. */
    public static final int MAX_REALM_BYTES = 12;

    public RelaySettings {
        if ((publicIpv4 != null && !publicIpv4.isIpv4()) || (publicIpv6 != null && publicIpv6.isIpv4())) {
            throw new IllegalArgumentException(
                    "public addresses: " + publicIpv4 + " must be IPv4, " + publicIpv6 + " IPv6");
        }
        int bytes = realm.getBytes(StandardCharsets.UTF_8).length;
        if (bytes == 0 || bytes > MAX_REALM_BYTES) {
            throw new IllegalArgumentException(
                    "the realm \"" + realm + "\" has " + bytes + " bytes and may have 1 to " + MAX_REALM_BYTES
                            + ", so that no response is more than twice as large as its request; choose a shorter realm");
        }
        if (defaultLifetime < 1 || maxLifetime < defaultLifetime) {
            throw new IllegalArgumentException("the default lifetime (" + defaultLifetime
                    + " s) must be at least 1 s and at most the maximum lifetime (" + maxLifetime + " s)");
        }
    }
}
