package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;

/**
 * The channel bindings of one allocation, in two open-addressing hash tables: by channel number and by the peer's
 * transport address.
 */
final class ChannelTable {
    private static final int INITIAL_CAPACITY = 4;

    private @Nullable ChannelBinding[] byNumber = new @Nullable ChannelBinding[INITIAL_CAPACITY];
    private @Nullable ChannelBinding[] byPeer = new @Nullable ChannelBinding[INITIAL_CAPACITY];
    private int size;

    int size() {
        return size;
    }

    /** Returns the binding of {@code number}, even if it has expired. */
    @Nullable
    ChannelBinding find(int number) {
        int mask = byNumber.length - 1;
        for (int i = number & mask; ; i = (i + 1) & mask) {
            ChannelBinding binding = byNumber[i];
            if (binding == null || binding.number == number) {
                return binding;
            }
        }
    }

    /** Returns the binding of this peer, even if it has expired. */
    @Nullable
    ChannelBinding find(long high, long low, int port) {
        int mask = byPeer.length - 1;
        for (int i = slot(high, low, port) & mask; ; i = (i + 1) & mask) {
            ChannelBinding binding = byPeer[i];
            if (binding == null
                    || (binding.permission.low == low && binding.permission.high == high && binding.port() == port)) {
                return binding;
            }
        }
    }

    void add(ChannelBinding binding) {
        if (size * 2 >= byNumber.length) {
            rebuild(byNumber.length * 2, Long.MIN_VALUE);
        }
        put(binding);
    }

    /** Removes the expired bindings. */
    void sweep(long now) {
        for (ChannelBinding binding : byNumber) {
            if (binding != null && !binding.isAlive(now)) {
                rebuild(byNumber.length, now);
                return;
            }
        }
    }

    private void rebuild(int length, long now) {
        @Nullable ChannelBinding[] old = byNumber;
        byNumber = new @Nullable ChannelBinding[length];
        byPeer = new @Nullable ChannelBinding[length];
        size = 0;
        for (ChannelBinding binding : old) {
            if (binding != null && (now == Long.MIN_VALUE || binding.isAlive(now))) {
                put(binding);
            }
        }
    }

    private void put(ChannelBinding binding) {
        int mask = byNumber.length - 1;
        int i = binding.number & mask;
        while (byNumber[i] != null) {
            i = (i + 1) & mask;
        }
        byNumber[i] = binding;
        i = slot(binding.permission.high, binding.permission.low, binding.port()) & mask;
        while (byPeer[i] != null) {
            i = (i + 1) & mask;
        }
        byPeer[i] = binding;
        size++;
    }

    private static int slot(long high, long low, int port) {
        long mixed = (low ^ (high * 31) ^ ((long) port << 32)) * 0x9e3779b97f4a7c15L;
        return (int) (mixed >>> 40);
    }
}
