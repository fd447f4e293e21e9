package org.trestle.turn.relay;

import java.util.concurrent.atomic.AtomicLongArray;

/** The counters of one relay. Only its event loop writes them; any thread may read them. */
@SuppressWarnings("EnumOrdinal") // An array indexed by ordinal is used because an EnumMap is too slow.
public final class RelayCounters {
    private static final int EVENTS = Count.values().length;
    private static final int REFUSALS = EVENTS;
    private static final int DROPS = REFUSALS + RelayRefusal.values().length;
    private static final int TRANSPORTS = DROPS + DropReason.values().length;

    private final AtomicLongArray values = new AtomicLongArray(TRANSPORTS + Transport.values().length);

    /** The counters other than refusals and drops. */
    public enum Count {
        ALLOCATIONS_NOW,
        ALLOCATIONS_OPENED,
        PACKETS_TO_PEER,
        BYTES_TO_PEER,
        PACKETS_TO_CLIENT,
        BYTES_TO_CLIENT,
        REQUESTS,
        BINDINGS
    }

    public long get(Count count) {
        return values.getOpaque(count.ordinal());
    }

    public long get(RelayRefusal refusal) {
        return values.getOpaque(REFUSALS + refusal.ordinal());
    }

    public long get(DropReason drop) {
        return values.getOpaque(DROPS + drop.ordinal());
    }

    /** Returns the current number of allocations whose clients use this transport. */
    public long get(Transport transport) {
        return values.getOpaque(TRANSPORTS + transport.ordinal());
    }

    /** Adjusts the number of allocations whose clients use this transport. */
    void add(Transport transport, long amount) {
        add(TRANSPORTS + transport.ordinal(), amount);
    }

    void add(Count count, long amount) {
        add(count.ordinal(), amount);
    }

    void add(RelayRefusal refusal) {
        add(REFUSALS + refusal.ordinal(), 1);
    }

    void add(DropReason drop) {
        add(DROPS + drop.ordinal(), 1);
    }

    private void add(int index, long amount) {
        values.setOpaque(index, values.getPlain(index) + amount);
    }
}
