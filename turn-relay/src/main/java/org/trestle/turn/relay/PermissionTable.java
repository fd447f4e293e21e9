package org.trestle.turn.relay;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The permissions of one allocation, in an open-addressing hash table by address, so that a lookup allocates nothing.
 */
final class PermissionTable {
    private static final int INITIAL_CAPACITY = 4;

    private @Nullable Permission[] table = new @Nullable Permission[INITIAL_CAPACITY];
    private int size;

    int size() {
        return size;
    }

    /** Returns the addresses of the unexpired permissions. */
    List<InetAddress> peers(long now) {
        List<InetAddress> peers = new ArrayList<>(size);
        for (Permission permission : table) {
            if (permission != null && permission.isAlive(now)) {
                peers.add(permission.address);
            }
        }
        return peers;
    }

    /** Returns the permission for this address, even if it has expired. */
    @Nullable
    Permission find(long high, long low) {
        int mask = table.length - 1;
        for (int i = slot(high, low) & mask; ; i = (i + 1) & mask) {
            Permission permission = table[i];
            if (permission == null || (permission.low == low && permission.high == high)) {
                return permission;
            }
        }
    }

    void add(Permission permission) {
        if (size * 2 >= table.length) {
            rebuild(table.length * 2, Long.MIN_VALUE);
        }
        put(permission);
        size++;
    }

    /** Removes the expired permissions. */
    void sweep(long now) {
        for (Permission permission : table) {
            if (permission != null && !permission.isAlive(now)) {
                rebuild(table.length, now);
                return;
            }
        }
    }

    private void rebuild(int length, long now) {
        @Nullable Permission[] old = table;
        table = new @Nullable Permission[length];
        size = 0;
        for (Permission permission : old) {
            if (permission != null && (now == Long.MIN_VALUE || permission.isAlive(now))) {
                put(permission);
                size++;
            }
        }
    }

    private void put(Permission permission) {
        int mask = table.length - 1;
        int i = slot(permission.high, permission.low) & mask;
        while (table[i] != null) {
            i = (i + 1) & mask;
        }
        table[i] = permission;
    }

    private static int slot(long high, long low) {
        long mixed = (low ^ (high * 31)) * 0x9e3779b97f4a7c15L;
        return (int) (mixed >>> 40);
    }
}
