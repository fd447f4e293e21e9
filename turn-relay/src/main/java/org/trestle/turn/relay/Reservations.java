package org.trestle.turn.relay;

import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.stun.AddressFamily;
import org.trestle.turn.stun.TransportAddress;

/**
 * The ports reserved for a later Allocate request (RFC 8656 section 7.2, EVEN-PORT with the R bit). The first byte of a
 * token is the index of the event loop that owns the socket; the other 56 bits are random.
 */
final class Reservations {
    /** RFC 8656 section 7.2: at least 30 s. */
    static final long LIFETIME_NANOS = 30_000_000_000L;

    private final int index;
    private final SecureRandom random;
    private final RelayEndpoints endpoints;
    private final Quotas quotas;
    private final Map<Long, Reserved> byToken = new HashMap<>();

    /**
     * @param madeBy the account that may use the reservation
     * @param madeFrom the address whose quota it counts against
     */
    private record Reserved(
            RelaySocket socket, AddressFamily family, String madeBy, TransportAddress madeFrom, long expiresAt) {}

    /** A socket that was reserved. */
    record Taken(RelaySocket socket, AddressFamily family) {}

    Reservations(int index, SecureRandom random, RelayEndpoints endpoints, Quotas quotas) {
        this.quotas = quotas;
        this.index = index;
        this.random = random;
        this.endpoints = endpoints;
    }

    /**
     * Reserves {@code socket} and returns its token. The caller must have acquired one unit of quota for
     * {@code account} and {@code client}.
     */
    long keep(RelaySocket socket, AddressFamily family, String account, TransportAddress client, long now) {
        long token = (long) index << 56 | random.nextLong() >>> 8;
        byToken.put(token, new Reserved(socket, family, account, client, now + LIFETIME_NANOS));
        return token;
    }

    /** Returns the index of the event loop that issued {@code token}. */
    static int loopOf(long token) {
        return (int) (token >>> 56);
    }

    /**
     * Consumes the reservation for {@code token}. Returns null unless it is unexpired and belongs to the same account.
     */
    @Nullable
    Taken take(long token, String account, long now) {
        Reserved found = byToken.get(token);
        if (found == null || found.expiresAt() - now <= 0 || !found.madeBy().equals(account)) {
            return null;
        }
        byToken.remove(token);
        quotas.giveBack(account, found.madeFrom());
        return new Taken(found.socket(), found.family());
    }

    int size() {
        return byToken.size();
    }

    void tick(long now) {
        for (Iterator<Reserved> all = byToken.values().iterator(); all.hasNext(); ) {
            Reserved reserved = all.next();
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

    private void end(Reserved reserved) {
        endpoints.close(reserved.socket());
        quotas.giveBack(reserved.madeBy(), reserved.madeFrom());
    }
}
