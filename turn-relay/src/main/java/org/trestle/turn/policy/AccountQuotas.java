package org.trestle.turn.policy;

import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.turn.relay.BandwidthLimiter;
import org.trestle.turn.relay.PerAddressLimiter;
import org.trestle.turn.relay.RelayQuotas;
import org.trestle.turn.relay.RelayRefusal;

/**
 * Enforces the allocation and bandwidth quotas of accounts and client addresses. The total is divided like
 * any other budget. An entry exists only while its account or address has an allocation. Thread-safe.
 *
 * <p>A call bridge requests credentials on behalf of its participants, whom the relay can tell apart only by their
 * addresses. Such credentials have the quotas of several accounts at each address, because an office shares one.
 */
public final class AccountQuotas implements RelayQuotas {
    /** The number of accounts whose quotas a call bridge's credentials have at one client address. */
    private static final int ACCOUNTS_PER_BRIDGE_ADDRESS = 10;

    /** The participants of one call bridge leave 1/N of the allocations to others. */
    private static final int BRIDGE_RESERVE_DIVISOR = 10;

    private final Limits limits;
    private final BudgetShares total;
    private final Map<String, Account> accounts = new ConcurrentHashMap<>();
    private final PerAddressLimiter perAddress;
    private final @Nullable BandwidthLimiter totalBandwidth;

    /**
     * The quota limits.
     *
     * @param allocations the allocations of all accounts together
     * @param perAccount the allocations of one account
     * @param perAddress the allocations of one IPv4 address or IPv6 /64 network, across all accounts
     * @param bytesPerAccount the bytes per second of one account in each direction; 0 for no limit
     * @param bytes the same for all accounts together
     */
    public record Limits(int allocations, int perAccount, int perAddress, long bytesPerAccount, long bytes) {
        /**
         * The default limit of allocations per client address. It is most of the default relay port range, because many
         * clients or a conference server may share one address.
         */
        public static final int DEFAULT_PER_ADDRESS = 5_000;
    }

    /** The immutable usage of one account. A change replaces the record. */
    private record Account(int allocations, @Nullable BandwidthLimiter bandwidth) {
        Account with(int number) {
            return new Account(number, bandwidth);
        }
    }

    public AccountQuotas(Limits limits) {
        this.limits = limits;
        this.total = BudgetShares.withoutMetrics(limits.allocations());
        this.perAddress = new PerAddressLimiter(limits.perAddress());
        this.totalBandwidth = BandwidthLimiter.of(limits.bytes());
    }

    @Override
    public @Nullable RelayRefusal acquire(Principal account, TransportAddress client) {
        if (isBridgeAtLimit(account) || !total.tryAcquire(account, 1)) {
            return RelayRefusal.TOTAL_QUOTA;
        }
        if (!perAddress.tryAcquire(client)) {
            total.release(account, 1);
            return RelayRefusal.ADDRESS_QUOTA;
        }
        long quotas = account.isClientsOfBridge() ? ACCOUNTS_PER_BRIDGE_ADDRESS : 1;
        boolean[] acquired = new boolean[1];
        accounts.compute(account.name(), (name, before) -> {
            Account now =
                    before == null ? new Account(0, BandwidthLimiter.of(quotas * limits.bytesPerAccount())) : before;
            acquired[0] = now.allocations() < quotas * limits.perAccount();
            return acquired[0] ? now.with(now.allocations() + 1) : before;
        });
        if (!acquired[0]) {
            perAddress.release(client);
            total.release(account, 1);
            return RelayRefusal.USER_QUOTA;
        }
        return null;
    }

    private boolean isBridgeAtLimit(Principal account) {
        return account.isClientsOfBridge()
                && total.heldByPayer(account) >= limits.allocations() - limits.allocations() / BRIDGE_RESERVE_DIVISOR;
    }

    @Override
    public void release(Principal account, TransportAddress client) {
        accounts.computeIfPresent(account.name(), (name, before) -> {
            total.release(account, 1);
            perAddress.release(client);
            return before.allocations() > 1 ? before.with(before.allocations() - 1) : null;
        });
    }

    @Override
    public @Nullable BandwidthLimiter bandwidth(String account) {
        Account known = accounts.get(account);
        return known == null ? null : known.bandwidth();
    }

    @Override
    public @Nullable BandwidthLimiter totalBandwidth() {
        return totalBandwidth;
    }

    /** Returns the current number of allocations of all accounts. */
    public int total() {
        return (int) total.budget().used();
    }

    /** Returns the number of client addresses that currently have an allocation. */
    public int addresses() {
        return perAddress.addresses();
    }

    /** Returns the maximum number of allocations. */
    public int maxAllocations() {
        return limits.allocations();
    }

    /** Returns the current number of allocations by account. */
    public Map<String, Integer> byAccount() {
        Map<String, Integer> counts = new TreeMap<>();
        accounts.forEach((name, account) -> counts.put(name, account.allocations()));
        return counts;
    }
}
