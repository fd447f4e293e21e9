package org.trestle.xmpp.endpoint;

import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;

/**
 * The memory that one queued stanza holds in the routing budget.
 *
 * @param shares null if another charge covers the stanza
 * @param payer null if the stanza counts against no principal's share
 */
public record RoutingCharge(
        @Nullable BudgetShares shares, @Nullable Principal payer, int bytes) {
    /** Returns the memory. Must be called once. Thread-safe. */
    public void release() {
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
