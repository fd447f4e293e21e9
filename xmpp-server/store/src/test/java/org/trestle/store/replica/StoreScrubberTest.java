package org.trestle.store.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.store.StoreException;

final class StoreScrubberTest extends StoreFixture {
    @BeforeEach
    void fill() throws Exception {
        start(2);
        chat("first");
        assertEquals(StoreHealth.State.COMPLETE, state(0));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aFailedScrubOfACompleteReplicaRaisesAnAlarmUntilOneSucceeds() throws Exception {
        Gauge failing = cluster.node(0)
                .registry
                .get("task.failing")
                .tag("task", "store-scrub")
                .gauge();
        cluster.node(1).register("store-digest", request -> CompletableFuture.completedFuture(new byte[] {1}));
        cluster.advanceAndAwait(Duration.ofMinutes(1), () -> failing.value() == 1);

        cluster.node(1).stop();
        cluster.runUntil(() -> failing.value() == 0);
    }

    @Test
    void aNodeThatWaitsForAQuorumAfterItsStartScrubsWhenItHasOne() throws Exception {
        StoreCluster.Member member = cluster.node(1);
        member.stop();
        member.startWithoutLast(cluster.logLength());
        cluster.advance(Duration.ofMinutes(1));
        Counter scrubs = member.registry.counter("store.scrubs");
        assertEquals(0, scrubs.count());

        member.receiveLast(cluster.logLength());
        assertEquals(StoreHealth.State.COMPLETE, state(1));

        cluster.advanceAndAwait(Duration.ofMinutes(1), () -> scrubs.count() == 1);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aScrubThatATakeoverInterruptsStartsAgainWithoutAnAlarm() throws Exception {
        StoreCluster.Member member = cluster.node(0);
        CompletableFuture<byte[]> digest = new CompletableFuture<>();
        AtomicBoolean asked = new AtomicBoolean();
        cluster.node(1).register("store-digest", request -> {
            asked.set(true);
            return digest;
        });
        cluster.advanceAndAwait(Duration.ofMinutes(1), asked::get);

        LatestStoreWritePosition before = member.feed.worker.received();
        LatestStoreWritePosition after = before.fork(before.history() + 1);
        member.feed.forking(before, after);
        member.feed.headReplaced(after);
        digest.complete(new byte[0]);

        Counter scrubs = member.registry.counter("store.scrubs");
        cluster.runUntil(() -> scrubs.count() > 0);
        Counter failures = member.registry.counter("task.failures", "task", "store-scrub");
        assertEquals(0, failures.count());
    }

    @Test
    void anInterruptEndsTheScrubAndStaysSet() {
        Thread.currentThread().interrupt();
        assertThrows(StoreException.class, new StoreScrubber.Pacer()::run);
        assertTrue(Thread.interrupted());
    }
}
