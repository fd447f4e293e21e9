package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;
import org.trestle.turn.stun.TransportAddress;

/** The quotas per account and in total. All event loops share one instance. Thread-safe and non-blocking. */
public interface Quotas {

    /**
     * Acquires quota for one allocation of {@code account}.
     *
     * @param client the client, whose address has a quota too
     * @return null on success; otherwise {@link Refusal#USER_QUOTA}, {@link Refusal#ADDRESS_QUOTA} or
     *     {@link Refusal#TOTAL_QUOTA}, and nothing was acquired
     */
    @Nullable
    Refusal take(String account, TransportAddress client);

    /** Releases the quota that {@link #take} acquired for the same account and client. */
    void giveBack(String account, TransportAddress client);

    /** The bandwidth of {@code account}, shared by its allocations; null when there is no limit. */
    @Nullable
    Bandwidth bandwidth(String account);

    /** The bandwidth of all allocations together; null when there is no limit. */
    @Nullable
    Bandwidth totalBandwidth();
}
