package org.trestle.feature.calls.join;

import java.time.Duration;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;

/** The rates of the requests with which people join calls and manage spaces. */
public final class CallRates {
    public static final LimitedRate JOIN_REQUESTS = new LimitedRate(
            "join-requests",
            RateLimit.oneEvery(Duration.ofSeconds(1), 2000),
            "Failure reports, lookups of invalid links, and searches at the call bridges, each per network",
            "Status 429.");
    public static final LimitedRate WRONG_CALL_CREDENTIALS = new LimitedRate(
            "wrong-call-credentials",
            RateLimit.oneEvery(Duration.ofSeconds(30), 20),
            "Different wrong call IDs, passcodes and short link secrets per network, or per signed-in account. All networks behind one edge together may have 100 times as many.",
            "Status 429, or `policy-violation`. Valid links, owners and members pass.");
    public static final LimitedRate WRONG_PASSCODES = new LimitedRate(
            "wrong-passcodes",
            RateLimit.oneEvery(Duration.ofSeconds(30), 50),
            "Different wrong passcodes per call ID, from all guests together. Signed-in users have the same allowance again.",
            "No passcode is checked. The join link and the owner's sign-in still work.");
    public static final LimitedRate GUESTS_PER_CALL = new LimitedRate(
            "guests-per-call",
            RateLimit.oneEvery(Duration.ofSeconds(10), 1500),
            "New guest accounts for one call from one network",
            "Status 429.");
    public static final LimitedRate GUESTS_PER_NETWORK = new LimitedRate(
            "guests-per-network",
            RateLimit.oneEvery(Duration.ofSeconds(3), 3000),
            "New guest accounts per network",
            "Status 429.");
    public static final LimitedRate GUESTS_PER_EDGE = new LimitedRate(
            "guests-per-edge",
            RateLimit.oneEvery(Duration.ofMillis(100), 2000),
            "New guest accounts per edge",
            "Status 429.");
    public static final LimitedRate TICKET_REQUESTS = new LimitedRate(
            "ticket-requests",
            RateLimit.oneEvery(Duration.ofMillis(250), 100),
            "Requests for call tickets per account",
            "`policy-violation`.");
    public static final LimitedRate OWN_SPACE_REQUESTS = new LimitedRate(
            "own-space-requests",
            RateLimit.oneEvery(Duration.ofSeconds(1), 60),
            "Requests per account to list or change its spaces",
            "`policy-violation`.");

    private CallRates() {}
}
