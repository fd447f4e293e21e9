package org.trestle.xmpp.pool;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.RateLimit;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.placement.AddressHome;
import org.trestle.xmpp.placement.AddressHome.Protection;
import org.trestle.xmpp.placement.AddressHome.Standing;
import org.trestle.xmpp.placement.Pools;

/**
 * Limits the {@link AddressHome}s, including the settings that are kept for them. Addresses that no instance has accepted are forgotten
 * first, and then those of the creator with the most. A persistent room is never forgotten, so its creator is limited instead. Thread-safe.
 *
 * <p>The homes take a quarter of the state's share for rooms, and the rooms with settings keep half of that. One account's persistent rooms
 * may take as much as all of them leave free, and they can grow to three quarters of the budget.
 */
final class HomeBudget implements AutoCloseable {
    private static final int ROW_BYTES = 384;
    private static final long MIN_BYTES = 256 << 10;
    private static final long MAX_BYTES = 16 << 20;
    private static final int SHARE_OF_ROOMS_DIVISOR = 4;

    /** The homes that one creator can add without a call. */
    private static final RateLimit ADDITIONS = new RateLimit(600, Duration.ofMinutes(1));

    private final Pools pools;
    private final KeyedRateLimiter additions;
    private final ListenerRegistration subscription;
    private final Object lock = new Object();
    private final Map<Jid, AddressHome> known = new LinkedHashMap<>();
    private final Map<String, Long> bytesByDomain = new HashMap<>();
    private final Map<Integer, Long> persistentBytesByCreator = new HashMap<>();
    private long bytes;
    private long protectedBytes;
    private long persistentBytes;

    HomeBudget(Pools pools) {
        this.pools = pools;
        additions = new KeyedRateLimiter(ADDITIONS, pools.timers()::nanos);
        subscription = pools.homes().onChanged(this::update);
        synchronized (lock) {
            pools.homes().all().forEach(each -> update(each.address(), each));
        }
    }

    /** The members of a group, such as the anonymous users of one network, count as one creator. */
    static int creatorOf(Principal payer) {
        return payer.groups().stream().findFirst().orElse(payer.key()).hashCode();
    }

    private static long bytesOf(AddressHome home) {
        return (long) ROW_BYTES + home.address().toString().length() + home.recordBytes();
    }

    private void update(Jid address, @Nullable AddressHome now) {
        synchronized (lock) {
            count(now == null ? known.remove(address) : known.put(address, now), -1);
            count(now, 1);
        }
    }

    private void count(@Nullable AddressHome home, int sign) {
        if (home != null) {
            long change = sign * bytesOf(home);
            bytes += change;
            add(bytesByDomain, home.address().domain(), change);
            protectedBytes += home.protection() == Protection.NONE ? 0 : change;
            if (home.protection() == Protection.PERSISTENT) {
                persistentBytes += change;
                add(persistentBytesByCreator, home.creator(), change);
            }
        }
    }

    private static <K> void add(Map<K, Long> sums, K key, long change) {
        if (sums.merge(key, change, Long::sum) == 0) {
            sums.remove(key);
        }
    }

    private long limit() {
        long share = pools.cluster().tables().use(StateBudgets.STATE_ROOMS).limit() / SHARE_OF_ROOMS_DIVISOR;
        return Math.max(MIN_BYTES, Math.min(MAX_BYTES, share));
    }

    /** Persistent rooms count as half of the limit at most, so that they cannot displace the other homes. */
    private long uncountedBytes(long limit) {
        return Math.max(0, persistentBytes - limit / 2);
    }

    /** Returns whether a stanza that begins no call may add a home. The budget for placements limits those that do. */
    boolean tryAdd(Principal payer) {
        synchronized (lock) {
            if (bytes - uncountedBytes(limit()) >= limit()) {
                return false;
            }
        }
        return additions.tryAcquire(String.valueOf(creatorOf(payer)))
                && pools.cluster().tables().admits(StateBudgets.STATE_ROOMS, payer.priority());
    }

    /** Returns whether a creator's persistent rooms are smaller than what all persistent rooms leave free. */
    boolean admitsRoom(Principal payer) {
        synchronized (lock) {
            return persistentBytesByCreator.getOrDefault(creatorOf(payer), 0L)
                    <= Math.max(0, limit() - persistentBytes);
        }
    }

    /**
     * Returns whether a creator's persistent rooms are far beyond what {@link #admitsRoom} allows, because they have grown or were never
     * declared as persistent. The rooms of other creators do not affect this.
     */
    boolean isExceededBy(int creator) {
        synchronized (lock) {
            Long own = persistentBytesByCreator.get(creator);
            return own != null && own > limit() - limit() / 4;
        }
    }

    /** Returns the idle homes that must be forgotten, in that order. */
    List<AddressHome> excess() {
        long limit = limit();
        List<AddressHome> all;
        long excess;
        long protectedExcess;
        synchronized (lock) {
            if (!bytesByDomain.keySet().stream().allMatch(pools::isPool)) {
                return known.values().stream()
                        .filter(each -> !pools.isPool(each.address().domain()))
                        .toList();
            }
            long uncounted = uncountedBytes(limit);
            if (bytes - uncounted <= limit - limit / 8) {
                return List.of();
            }
            all = new ArrayList<>(known.values());
            excess = bytes - uncounted - (limit - limit / 4);
            protectedExcess = protectedBytes - uncounted - limit / 2;
        }
        List<AddressHome> forgotten = new ArrayList<>();
        for (AddressHome each : leastValuableFirst(all)) {
            boolean isDispensable = each.protection() == Protection.NONE
                    || (each.protection() == Protection.CONFIGURED && protectedExcess > 0);
            if (excess > 0 && isDispensable && pools.placements().find(each.address()) == null) {
                forgotten.add(each);
                excess -= bytesOf(each);
                protectedExcess -= each.protection() == Protection.NONE ? 0 : bytesOf(each);
            }
        }
        return forgotten;
    }

    /** A home ranks by the size of its creator's more valuable ones, so a creator with many displaces only its own. */
    private static List<AddressHome> leastValuableFirst(List<AddressHome> homes) {
        Map<Integer, Long> held = new HashMap<>();
        Map<Jid, Long> ranks = new HashMap<>();
        homes.stream()
                .sorted(Comparator.comparing(AddressHome::protection)
                        .thenComparing(AddressHome::standing)
                        .thenComparing(AddressHome::used)
                        .reversed())
                .forEachOrdered(
                        each -> ranks.put(each.address(), held.merge(each.creator(), bytesOf(each), Long::sum)));
        return homes.stream()
                .sorted(Comparator.comparing((AddressHome each) -> each.standing() == Standing.ACCEPTED)
                        .thenComparingLong(each -> -ranks.getOrDefault(each.address(), 0L))
                        .thenComparing(AddressHome::used))
                .toList();
    }

    @Override
    public void close() {
        subscription.close();
    }
}
