package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.budget.Principal;

/** The quotas per account and in total. All event loops share one instance. Thread-safe and non-blocking. */
public interface RelayQuotas {

    /**
     * Acquires quota for one allocation of {@code account}.
     *
     * @param client the client, whose address has a quota too
     * @return null on success; otherwise {@link RelayRefusal#USER_QUOTA}, {@link RelayRefusal#ADDRESS_QUOTA} or
     *     {@link RelayRefusal#TOTAL_QUOTA}, and nothing was acquired
     */
    @Nullable
    RelayRefusal acquire(Principal account, TransportAddress client);

    /** Releases the quota that {@link #acquire} acquired for the same account and client. */
    void release(Principal account, TransportAddress client);

    /** Returns the bandwidth limiter that all allocations of {@code account} share, or null if there is no limit. */
    @Nullable
    BandwidthLimiter bandwidth(String account);

    /** Returns the bandwidth limiter that all allocations share, or null if there is no limit. */
    @Nullable
    BandwidthLimiter totalBandwidth();
}
