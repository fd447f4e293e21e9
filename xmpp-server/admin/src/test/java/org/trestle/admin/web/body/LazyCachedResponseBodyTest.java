package org.trestle.admin.web.body;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class LazyCachedResponseBodyTest {
    @Test
    void buildsOnceOnSeparateThread() {
        AtomicInteger times = new AtomicInteger();
        LazyCachedResponseBody<Thread> maker = new LazyCachedResponseBody<>(() -> {
            times.incrementAndGet();
            return Thread.currentThread();
        });
        assertEquals(0, times.get());

        Thread first = maker.get().toCompletableFuture().join();

        assertNotSame(Thread.currentThread(), first);
        assertSame(first, maker.get().toCompletableFuture().join());
        assertEquals(1, times.get());
    }
}
