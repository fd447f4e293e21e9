package org.trestle.net.http;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the memory that HTTP request bodies occupy, and limits it for the requests of authenticated operators. The
 * bodies of other clients are limited elsewhere, by the node's limit on input buffers, so they cannot use up the memory
 * set aside for operators. Thread-safe.
 */
final class BodyMemoryBudget {
    /**
     * The number of bytes at the start of each request body that do not count against the memory limit. The server
     * reads this much before it checks the client's credentials.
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
