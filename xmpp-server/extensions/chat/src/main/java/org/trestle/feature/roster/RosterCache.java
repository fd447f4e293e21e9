package org.trestle.feature.roster;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;

/** Keeps parsed rosters within a limit in bytes, by evicting the least recently stored ones. Reads take no lock. Thread-safe. */
final class RosterCache {
    /** A parsed roster occupies about this multiple of its encoded size on the heap. */
    private static final int PARSED_FACTOR = 5;

    private static final int ENTRY_BYTES = 256;

    private final long maxBytes;
    private final Map<BareJid, RosterStore.VersionedRoster> rosters = new ConcurrentHashMap<>();

    private final Object lock = new Object();

    // The size of each cached roster, in the order in which the rosters were cached. Guarded by the lock.
    private final Map<BareJid, Long> sizesOldestFirst = new LinkedHashMap<>();
    private long bytes;

    RosterCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    RosterStore.@Nullable VersionedRoster get(BareJid account) {
        return rosters.get(account);
    }

    void put(BareJid account, RosterStore.VersionedRoster roster, int rowBytes) {
        synchronized (lock) {
            remove(account);
            long size = ENTRY_BYTES + (long) rowBytes * PARSED_FACTOR;
            while (bytes + size > maxBytes && !sizesOldestFirst.isEmpty()) {
                remove(sizesOldestFirst.keySet().iterator().next());
            }
            rosters.put(account, roster);
            sizesOldestFirst.put(account, size);
            bytes += size;
        }
    }

    void remove(BareJid account) {
        synchronized (lock) {
            Long size = sizesOldestFirst.remove(account);
            if (size != null) {
                rosters.remove(account);
                bytes -= size;
            }
        }
    }
}
