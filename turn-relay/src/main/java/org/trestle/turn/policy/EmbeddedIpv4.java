package org.trestle.turn.policy;

import org.trestle.base.address.TransportAddress;

/**
 * Extracts the IPv4 address that some IPv6 address forms embed. The peer rules must check that address too, because a
 * translator or tunnel on the path may deliver the packet to it.
 */
final class EmbeddedIpv4 {
    /** The result if no IPv4 address is embedded. It differs from the low 64 bits of every IPv4-mapped address. */
    static final long NONE = 0;

    private static final long TRANSLATED = 0x0064_ff9bL << 32;
    private static final long TRANSLATED_LOCALLY = 0x0064_ff9b_0001L;
    /** The prefix of IPv4-translated addresses, ::ffff:0:a.b.c.d (RFC 2765 section 2.1). */
    private static final long TRANSLATED_BY_SIIT = 0xffff_0000L;

    private static final long SIX_TO_FOUR = 0x2002;
    private static final long TEREDO = 0x2001_0000;

    /**
     * The interface identifier of ISATAP addresses (RFC 5214 section 6.1), with either value of the universal/local
     * bit.
     */
    private static final long ISATAP = 0x0000_5efe;

    private EmbeddedIpv4() {}

    /**
     * Extracts the IPv4 address that is embedded in an IPv6 address, such as a NAT64, 6to4 or Teredo address. Returns
     * the low 64 bits of its IPv4-mapped form, or {@link #NONE} if there is no embedded address.
     */
    static long of(long high, long low) {
        if (TransportAddress.isIpv4(high, low)) {
            return NONE;
        }
        boolean compatible = high == 0 && low >>> 32 == 0 && low > 1;
        boolean translated = high == TRANSLATED && low >>> 32 == 0;
        boolean siit = high == 0 && low >>> 32 == TRANSLATED_BY_SIIT;
        boolean isatap = ((low >>> 32) & 0xfdff_ffffL) == ISATAP;
        if (compatible || translated || siit || isatap || high >>> 16 == TRANSLATED_LOCALLY) {
            return TransportAddress.ipv4((int) low);
        }
        if (high >>> 48 == SIX_TO_FOUR) {
            return TransportAddress.ipv4((int) (high >>> 16));
        }
        return high >>> 32 == TEREDO ? TransportAddress.ipv4((int) ~low) : NONE;
    }
}
