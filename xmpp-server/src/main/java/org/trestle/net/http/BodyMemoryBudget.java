package org.trestle.net.http;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the memory that HTTP request bodies occupy, and limits the total for requests from operators. The bodies of
 * other clients are charged to the budget for input buffers instead, so those clients cannot use up the operators'
 * allowance. Thread-safe.
 */
final class BodyMemoryBudget {
    /**
     * The number of bytes at the start of each body that are not counted against the budget, and that are read before
     * credentials are checked.
     */
    static final int FREE_BYTES = 8192;

    private final long limit;
    private final AtomicLong total = new AtomicLong();
    private final AtomicLong ofOperators = new AtomicLong();

    BodyMemoryBudget(long limit) {
        this.limit = limit;
    }

    boolean acquire(long bytes, boolean operator) {
        if (operator && ofOperators.addAndGet(bytes) > limit) {
            ofOperators.addAndGet(-bytes);
            return false;
        }
        total.addAndGet(bytes);
        return true;
    }

    void release(long bytes, long bytesOfOperator) {
        total.addAndGet(-bytes);
        ofOperators.addAndGet(-bytesOfOperator);
    }

    long usedBytes() {
        return total.get();
    }
}
