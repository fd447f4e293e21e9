package org.trestle.base.budget;

/**
 * How far a consumer is trusted, from least to most. Each priority has a percentage of a budget's limit, and a consumer
 * is admitted only while the total use of the budget stays within that percentage. The rest of the budget is thereby
 * reserved for the higher priorities.
 */
public enum Priority {
    /** A peer that has not logged in. */
    UNAUTHENTICATED(50),
    /** An anonymous session or a guest account. */
    ANONYMOUS(70),
    /** A registered account. */
    ACCOUNT(90),
    /** The highest priority, for operators, call bridges, the Jitsi focus and calls in progress. */
    RESERVED(100);

    private final int percent;

    Priority(int percent) {
        this.percent = percent;
    }

    /**
     * Returns how much of a budget's {@code limit} may be in use in total before consumers of this priority are
     * refused. A budget of a single unit is open to every priority.
     */
    public long shareOf(long limit) {
        return Math.max(Math.min(limit, 1), percentOf(limit, percent));
    }

    static long percentOf(long limit, int percent) {
        return limit / 100 * percent + limit % 100 * percent / 100;
    }
}
