package org.trestle.xmpp.endpoint;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;

/**
 * The memory that one queued stanza holds in the routing budget.
 *
 * @param shares null if another charge covers the stanza
 * @param payer null if the stanza counts against no principal's share
 * @param total the total of the long queues or of the bursts, if it includes this stanza
 */
public record RoutingCharge(
        @Nullable BudgetShares shares,
        @Nullable Principal payer,
        int bytes,
        @Nullable AtomicLong total) {
    public RoutingCharge(@Nullable BudgetShares shares, @Nullable Principal payer, int bytes) {
        this(shares, payer, bytes, null);
    }

    /** Returns the memory. Must be called once. Thread-safe. */
    public void release() {
        if (total != null) {
            total.addAndGet(-bytes);
        }
        if (shares == null) {
            return;
        }
        if (payer == null) {
            shares.budget().release(bytes);
        } else {
            shares.release(payer, bytes);
        }
    }
}
