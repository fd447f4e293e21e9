package org.trestle.net.buffer;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;

/**
 * A memory limit that is shared by many consumers, such as connections, and enforced by eviction. Consumers report
 * memory that they already use, so a report cannot be refused. Instead, when the total exceeds the limit, a consumer is
 * evicted ("shed") and must free its memory. The victim is the largest consumer of the lowest priority; among equally
 * large ones, it is the oldest. Thread-safe.
 */
public final class EvictingMemoryBudget {
    /**
     * Each priority is guaranteed one eighth of the memory limit, so that higher priorities cannot starve it. When
     * memory must be freed, a priority that uses no more than this share is skipped in favor of the others.
     */
    private static final int SPARED_FRACTION = 8;

    private static final Comparator<Account> SHED_FIRST = Comparator.<Account>comparingLong(account -> -account.amount)
            .thenComparingLong(account -> account.sequence);

    private final ResourceBudget budget;
    private final Object lock = new Object();
    private final Map<Priority, Tier> tiers = new EnumMap<>(Priority.class);
    private long sequence;

    /** The consumers of one priority that currently use memory. */
    private static final class Tier {
        final NavigableSet<Account> accounts = new TreeSet<>(SHED_FIRST);
        long total;
    }

    public EvictingMemoryBudget(LimitedResource resource, long limit, MeterRegistry registry) {
        this.budget = new ResourceBudget(resource, limit, registry);
    }

    /**
     * Registers a consumer and returns the object through which it reports its memory use, initially 0. The consumer
     * must report 0 again when it has freed its memory.
     *
     * @param shed called to evict the consumer, which must then free its memory; it runs on any thread and must not
     *     block
     */
    public Account open(Runnable shed) {
        return new Account(shed);
    }

    public long limit() {
        return budget.limit();
    }

    public long used() {
        return budget.used();
    }

    /** The memory use of one consumer. Only one thread at a time may update it. */
    public final class Account {
        private final Runnable shed;
        private volatile long amount;
        private Priority priority = Priority.UNAUTHENTICATED;
        private long sequence;

        private Account(Runnable shed) {
            this.shed = shed;
        }

        /**
         * Records this consumer's current memory use and priority. If the total then exceeds the limit, this or other
         * consumers are evicted. Consumers with {@link Priority#RESERVED} are never evicted.
         */
        public void set(long current, Priority trust) {
            if (current == amount && (current == 0 || trust == priority)) {
                return;
            }
            List<Account> victims = new ArrayList<>(0);
            synchronized (lock) {
                remove(this);
                priority = trust;
                add(this, current);
                for (Account victim = nextVictim(); victim != null; victim = nextVictim()) {
                    remove(victim);
                    victims.add(victim);
                }
            }
            for (Account victim : victims) {
                budget.recordRefusal();
                victim.shed.run();
            }
        }

        public void clear() {
            set(0, priority);
        }
    }

    private Tier tier(Priority priority) {
        return tiers.computeIfAbsent(priority, _ -> new Tier());
    }

    private void add(Account account, long amount) {
        if (amount > 0) {
            account.amount = amount;
            account.sequence = sequence++;
            tier(account.priority).accounts.add(account);
            tier(account.priority).total += amount;
            budget.acquire(amount);
        }
    }

    private void remove(Account account) {
        if (account.amount > 0) {
            tier(account.priority).accounts.remove(account);
            tier(account.priority).total -= account.amount;
            budget.release(account.amount);
            account.amount = 0;
        }
    }

    private @Nullable Account nextVictim() {
        if (budget.used() <= budget.limit()) {
            return null;
        }
        Tier lowest = null;
        for (Priority priority : Priority.values()) {
            Tier tier = tier(priority);
            if (priority != Priority.RESERVED && tier.total > 0) {
                if (tier.total > budget.limit() / SPARED_FRACTION) {
                    return tier.accounts.first();
                }
                lowest = lowest == null ? tier : lowest;
            }
        }
        return lowest == null ? null : lowest.accounts.first();
    }
}
