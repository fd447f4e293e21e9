package org.trestle.turn.net;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A hash map from a client's address to its {@code TurnClientTransport}, the relay's transport to that client. A lookup allocates
 * nothing and usually reads one slot. The hash is seeded with a secret, so that attackers cannot choose addresses that
 * collide.
 */
final class ClientTransportMap<L> {

    private static final int INITIAL_CAPACITY = 64;

    private final long secret;
    private long[] high = new long[INITIAL_CAPACITY];
    private long[] low = new long[INITIAL_CAPACITY];
    private int[] port = new int[INITIAL_CAPACITY];
    private @Nullable Object[] legs = new Object[INITIAL_CAPACITY];
    private int size;

    ClientTransportMap(long secret) {
        this.secret = secret;
    }

    int size() {
        return size;
    }

    @Nullable
    @SuppressWarnings("unchecked") // The cast is safe because put() stores only values of type L.
    L get(long wantedHigh, long wantedLow, int wantedPort) {
        return (L) legs[slot(wantedHigh, wantedLow, wantedPort)];
    }

    void put(long newHigh, long newLow, int newPort, L leg) {
        int slot = slot(newHigh, newLow, newPort);
        if (legs[slot] == null) {
            if (2 * ++size > legs.length) {
                grow();
                slot = slot(newHigh, newLow, newPort);
            }
            high[slot] = newHigh;
            low[slot] = newLow;
            port[slot] = newPort;
        }
        legs[slot] = leg;
    }

    void remove(long oldHigh, long oldLow, int oldPort) {
        int mask = legs.length - 1;
        int hole = slot(oldHigh, oldLow, oldPort);
        if (legs[hole] == null) {
            return;
        }
        size--;
        // Linear probing stops at an empty slot, so the removal could make later entries unreachable. Move each such
        // entry back into the empty slot.
        for (int at = hole + 1 & mask; legs[at] != null; at = at + 1 & mask) {
            int preferredSlot = preferredSlot(high[at], low[at], port[at]);
            if ((at - preferredSlot & mask) >= (at - hole & mask)) {
                high[hole] = high[at];
                low[hole] = low[at];
                port[hole] = port[at];
                legs[hole] = legs[at];
                hole = at;
            }
        }
        legs[hole] = null;
    }

    @SuppressWarnings("unchecked") // The cast is safe because put() stores only values of type L.
    void forEach(Consumer<L> reader) {
        for (Object leg : legs.clone()) {
            if (leg != null) {
                reader.accept((L) leg);
            }
        }
    }

    private int slot(long wantedHigh, long wantedLow, int wantedPort) {
        int mask = legs.length - 1;
        int at = preferredSlot(wantedHigh, wantedLow, wantedPort);
        while (legs[at] != null && (low[at] != wantedLow || port[at] != wantedPort || high[at] != wantedHigh)) {
            at = at + 1 & mask;
        }
        return at;
    }

    private int preferredSlot(long highHalf, long lowHalf, int number) {
        long mixed = (lowHalf ^ secret) * 0x9e3779b97f4a7c15L;
        mixed = (mixed ^ mixed >>> 32 ^ highHalf) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ mixed >>> 29 ^ number ^ secret) * 0x94d049bb133111ebL;
        return (int) (mixed >>> 32) & legs.length - 1;
    }

    @SuppressWarnings("unchecked") // The cast is safe because put() stores only values of type L.
    private void grow() {
        long[] oldHigh = high;
        long[] oldLow = low;
        int[] oldPort = port;
        Object[] old = legs;
        int capacity = 2 * old.length;
        high = new long[capacity];
        low = new long[capacity];
        port = new int[capacity];
        legs = new Object[capacity];
        for (int i = 0; i < old.length; i++) {
            Object leg = old[i];
            if (leg != null) {
                int slot = slot(oldHigh[i], oldLow[i], oldPort[i]);
                high[slot] = oldHigh[i];
                low[slot] = oldLow[i];
                port[slot] = oldPort[i];
                legs[slot] = leg;
            }
        }
    }
}
