package org.trestle.turn.relay;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Creates and parses mobility tickets (RFC 8016). A ticket contains the event loop index, the allocation ID and 15
 * random bytes. It is encoded as 32 Base64 characters although the RFC allows any bytes, because a widely used client
 * stores tickets as zero-terminated text.
 */
final class MobilityTickets {
    private static final int RANDOM_AT = 1 + Long.BYTES;
    private static final int BYTES = RANDOM_AT + 15;
    private static final int LENGTH = BYTES / 3 * 4;

    private final int index;
    private final SecureRandom random;

    MobilityTickets(int index, SecureRandom random) {
        this.index = index;
        this.random = random;
    }

    byte[] create(long allocationId) {
        byte[] ticket = new byte[BYTES];
        random.nextBytes(ticket);
        ByteBuffer.wrap(ticket).put((byte) index).putLong(allocationId);
        return Base64.getUrlEncoder().encode(ticket);
    }

    /** Returns the index of the event loop that issued {@code ticket}, or -1 if the ticket is malformed. */
    static int loopOf(byte[] ticket) {
        byte[] decoded = decode(ticket);
        return decoded == null ? -1 : decoded[0] & 0xff;
    }

    /** Returns whether {@code ticket} has the format that this relay issues. */
    static boolean isTicket(byte[] ticket) {
        return decode(ticket) != null;
    }

    /** Returns the allocation for which {@code ticket} was issued, or null if it does not exist. */
    static @Nullable Allocation find(byte[] ticket, AllocationTable allocations) {
        byte[] decoded = decode(ticket);
        return decoded == null
                ? null
                : allocations.findMobile(ByteBuffer.wrap(decoded).getLong(1));
    }

    /** Returns whether {@code ticket} is the mobility ticket that was most recently issued for {@code allocation}. */
    static boolean isNewest(byte[] ticket, Allocation allocation) {
        return MessageDigest.isEqual(allocation.ticket, ticket);
    }

    private static byte @Nullable [] decode(byte[] ticket) {
        if (ticket.length != LENGTH) {
            return null;
        }
        try {
            byte[] decoded = Base64.getUrlDecoder().decode(ticket);
            return decoded.length == BYTES ? decoded : null;
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }
}
