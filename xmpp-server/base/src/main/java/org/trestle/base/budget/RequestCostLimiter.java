package org.trestle.base.budget;

import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** Charges the declared {@link RequestCost} of each request to its principal. Thread-safe. */
public final class RequestCostLimiter {
    public static final LimitedRate REQUEST_UNITS = new LimitedRate(
            "request-units",
            new RateLimit(300_000, Duration.ofSeconds(30)),
            "Units of the requests of a principal. Each class of free identities may use four times as many.",
            "`resource-constraint`, or status 429.");

    /** The text of the error for a request that is refused. */
    public static final String REFUSAL = "too many requests from your account or network; retry in a few seconds";

    private static final int CLASS_TOTAL_FACTOR = 4;

    private final KeyedRateLimiter units;
    private final LongAdder charged = new LongAdder();

    public RequestCostLimiter(LongSupplier nanoTime) {
        units = new KeyedRateLimiter(REQUEST_UNITS, nanoTime)
                .withClassTotal(REQUEST_UNITS.limit().times(CLASS_TOTAL_FACTOR));
    }

    /** Returns false, and charges nothing, if the request must be refused. Call bridges and the Jitsi focus act for many users, and are exempt. */
    public boolean tryCharge(Principal principal, RequestCost cost) {
        if (principal.type() == PrincipalClass.COMPONENT) {
            return true;
        }
        boolean admitted = units.tryAcquire(principal, cost.units());
        if (admitted) {
            charged.add(cost.units());
        }
        return admitted;
    }

    /** Returns the units that have been charged to all principals so far. */
    public long chargedUnits() {
        return charged.sum();
    }

    /** Returns the buckets, whose keys are the {@linkplain Principal#payers payers}. */
    public KeyedRateLimiter allowances() {
        return units;
    }
}
