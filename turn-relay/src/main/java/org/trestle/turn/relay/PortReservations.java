package org.trestle.turn.relay;

import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.AddressFamily;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.Principal;

/**
 * The ports reserved for a later Allocate request (RFC 8656 section 7.2, EVEN-PORT with the R bit). The first byte of a
 * token is the index of the event loop that owns the socket; the other 56 bits are random.
 */
final class PortReservations {
    /** How long a port stays reserved. RFC 8656 section 7.2 requires at least 30 s. */
    static final long LIFETIME_NANOS = 30_000_000_000L;

    private final int index;
    private final SecureRandom random;
    private final RelaySocketAllocator endpoints;
    private final RelayQuotas quotas;
    private final Map<Long, Reservation> byToken = new HashMap<>();

    /**
     * @param owner the account that may use the reservation
     * @param clientAddress the address whose quota it counts against
     */
    private record Reservation(
            RelaySocket socket,
            AddressFamily family,
            Principal owner,
            TransportAddress clientAddress,
            long expiresAt) {}

    /** A previously reserved socket that an Allocate request has claimed with its RESERVATION-TOKEN. */
    record ClaimedSocket(RelaySocket socket, AddressFamily family) {}

    PortReservations(int index, SecureRandom random, RelaySocketAllocator endpoints, RelayQuotas quotas) {
        this.quotas = quotas;
        this.index = index;
        this.random = random;
        this.endpoints = endpoints;
    }

    /**
     * Reserves {@code socket} for a later Allocate request and returns the RESERVATION-TOKEN. The caller must already
     * have charged one allocation to the quotas of {@code account} and {@code client}.
     */
    long reserve(RelaySocket socket, AddressFamily family, Principal account, TransportAddress client, long now) {
        long token = (long) index << 56 | random.nextLong() >>> 8;
        byToken.put(token, new Reservation(socket, family, account, client, now + LIFETIME_NANOS));
        return token;
    }

    /** Returns the index of the event loop that issued {@code token}. */
    static int loopOf(long token) {
        return (int) (token >>> 56);
    }

    /**
     * Removes the reservation for {@code token} and returns its socket. Returns null if the token is unknown, has
     * expired or belongs to another account.
     */
    @Nullable
    ClaimedSocket claim(long token, String account, long now) {
        Reservation found = byToken.get(token);
        if (found == null
                || found.expiresAt() - now <= 0
                || !found.owner().name().equals(account)) {
            return null;
        }
        byToken.remove(token);
        quotas.release(found.owner(), found.clientAddress());
        return new ClaimedSocket(found.socket(), found.family());
    }

    void tick(long now) {
        for (Iterator<Reservation> all = byToken.values().iterator(); all.hasNext(); ) {
            Reservation reserved = all.next();
            if (reserved.expiresAt() - now <= 0) {
                all.remove();
                end(reserved);
            }
        }
    }

    void close() {
        byToken.values().forEach(this::end);
        byToken.clear();
    }

    private void end(Reservation reserved) {
        endpoints.close(reserved.socket());
        quotas.release(reserved.owner(), reserved.clientAddress());
    }
}
