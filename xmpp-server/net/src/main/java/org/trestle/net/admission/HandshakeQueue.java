package org.trestle.net.admission;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The queue of logins of one priority class ({@link HandshakePriority}) that are waiting to start, in order of arrival.
 * Guarded by the lock of its {@link ConcurrentHandshakeLimiter}.
 */
final class HandshakeQueue {
    /**
     * The maximum number of queued logins per client address, which applies once the queue is half full. One address
     * can therefore not fill the whole queue.
     */
    private static final int FAIR_SHARE = 4;

    private final int capacity;
    private final Set<LoginHandshakePermit> waiting = new LinkedHashSet<>();
    private final Map<String, Integer> perAddress = new HashMap<>();

    HandshakeQueue(int capacity) {
        this.capacity = capacity;
    }

    /**
     * Returns whether the queue has room for another login from this address.
     *
     * @param ahead the number of logins that are not queued yet, but are expected to be queued before this one
     */
    boolean hasRoom(String address, int ahead) {
        int size = waiting.size() + ahead;
        return size < capacity / 2 || (size < capacity && perAddress.getOrDefault(address, 0) < FAIR_SHARE);
    }

    void add(LoginHandshakePermit handshake) {
        waiting.add(handshake);
        perAddress.merge(handshake.address, 1, Integer::sum);
    }

    boolean remove(LoginHandshakePermit handshake) {
        boolean removed = waiting.remove(handshake);
        if (removed) {
            perAddress.computeIfPresent(handshake.address, (address, count) -> count == 1 ? null : count - 1);
        }
        return removed;
    }

    @Nullable
    LoginHandshakePermit oldest() {
        return waiting.isEmpty() ? null : waiting.iterator().next();
    }
}
