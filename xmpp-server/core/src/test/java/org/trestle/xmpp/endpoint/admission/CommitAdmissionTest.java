package org.trestle.xmpp.endpoint.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.xmpp.endpoint.admission.CommitAdmission.Weight;

/** Three nodes share a modeled log that commits {@link #CAPACITY} stanzas per second, in simulated time. */
final class CommitAdmissionTest {
    private static final int CAPACITY = 2_000;

    private record Commit(long dueMillis, Runnable finish) {}

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final List<CommitAdmission> nodes =
            List.of(node(registry), node(new SimpleMeterRegistry()), node(new SimpleMeterRegistry()));
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final Queue<Commit> log = new ArrayDeque<>();
    private final List<Sender> senders = new ArrayList<>();
    private long millis;
    private int commitMillis = 5;

    private CommitAdmission node(MeterRegistry meters) {
        return new CommitAdmission(() -> millis * 1_000_000, meters);
    }

    private final class Sender {
        final CommitAdmission.Share share;
        final Queue<Long> unread = new ArrayDeque<>();
        final double rate;
        double due = senders.size() * 0.618 % 1;
        boolean paused;
        long longestMillis;
        int committed;

        Sender(int node, Weight weight, double rate) {
            this("sender" + senders.size(), node, weight, rate);
        }

        Sender(String name, int node, Weight weight, double rate) {
            this.share = nodes.get(node).newShare(name, weight, loop::add);
            this.rate = rate;
            senders.add(this);
        }

        void step() {
            for (due += rate / 1_000; due >= 1; due--) {
                unread.add(millis);
            }
            read();
        }

        void read() {
            while (!paused && !unread.isEmpty()) {
                long sent = unread.remove();
                Runnable finish = share.start(1);
                log.add(new Commit(millis + commitMillis, () -> {
                    finish.run();
                    committed++;
                    longestMillis = Math.max(longestMillis, millis - sent);
                }));
                CompletionStage<?> turn = share.charge(1);
                if (turn != null) {
                    paused = true;
                    turn.thenRun(() -> {
                        paused = false;
                        loop.add(this::read);
                    });
                }
            }
        }

        void assertServedWithin(int limitMillis) {
            long waited = Math.max(longestMillis, unread.isEmpty() ? 0 : millis - unread.element());
            assertTrue(committed > 0 && waited < limitMillis, "waited " + waited + " ms");
        }
    }

    /** Returns the commits per second. */
    private int run(int seconds) {
        int commits = 0;
        for (long end = millis + seconds * 1_000L; millis < end; millis++) {
            senders.forEach(Sender::step);
            for (int i = 0; i < CAPACITY / 1_000 && !log.isEmpty() && log.element().dueMillis <= millis; i++) {
                log.remove().finish.run();
                commits++;
            }
            while (!loop.isEmpty()) {
                loop.remove().run();
            }
            if (millis % 1_000 == 0) {
                nodes.forEach(CommitAdmission::tick);
            }
        }
        return commits / seconds;
    }

    private void offer(double timesCapacity, int count, Weight weight) {
        for (int i = 0; i < count; i++) {
            new Sender(i % nodes.size(), weight, timesCapacity * CAPACITY / count).step();
        }
    }

    private boolean isReported() {
        return registry.get(OverloadReporter.OVERLOADED_METER).gauge().value() > 0;
    }

    @ParameterizedTest
    @CsvSource({"1, USER, 5", "500, USER, 5", "500, USER, 100", "30, USER, 250", "6, SHARED, 30", "6, CALL_CONTROL, 30"
    })
    @Tag("slow")
    @Tag("selection")
    void threeTimesTheCapacityDelaysOnlyItsSenders(int count, Weight weight, int unqueuedMillis) {
        commitMillis = unqueuedMillis;
        Sender quiet = new Sender(0, Weight.USER, 1);
        Sender bridge = new Sender(0, Weight.CALL_CONTROL, 100);
        run(2);
        offer(3, count, weight);

        int throughput = run(60);

        assertTrue(throughput > 0.9 * CAPACITY, throughput + "/s");
        quiet.assertServedWithin(unqueuedMillis + 500);
        bridge.assertServedWithin(unqueuedMillis + 500);
        assertTrue(isReported());
    }

    @Test
    void theThroughputRecoversWhenTheDisksBecomeSlow() {
        offer(3, 30, Weight.USER);
        run(10);
        commitMillis = 400;
        run(30);

        int throughput = run(10);

        assertTrue(throughput > 0.9 * CAPACITY, throughput + "/s");
    }

    @Test
    void heavySendersGetEqualShares() {
        Sender heavy = new Sender(0, Weight.USER, CAPACITY);
        Sender heavier = new Sender(0, Weight.USER, 5 * CAPACITY);

        run(10);

        assertEquals(1, (double) heavier.committed / heavy.committed, 0.05);
    }

    @Test
    void anAccountGetsOneShareHoweverManySessionsItHas() {
        List<Sender> sessions = Stream.generate(() -> new Sender("alice", 0, Weight.USER, CAPACITY / 4.0))
                .limit(40)
                .toList();
        Sender other = new Sender(0, Weight.USER, CAPACITY);
        run(30);
        assertEquals(
                1,
                (double) sessions.stream()
                                .mapToInt(session -> session.committed)
                                .sum()
                        / other.committed,
                0.1);
    }

    @Test
    void loadBelowTheCapacityPausesNobody() {
        commitMillis = 60;
        offer(0.8, 100, Weight.USER);

        run(10);

        assertEquals(0, registry.counter("xmpp.overload.pauses").count());
    }

    @Test
    void aBurstIsNotReportedAndAReportEnds() {
        offer(3, 30, Weight.USER);
        run(3);
        assertFalse(isReported());
        run(4);
        assertTrue(isReported());
        senders.clear();
        run(30);
        assertFalse(isReported());
    }

    @Test
    void anUnavailableLogIsNoOverload() {
        commitMillis = 60_000;
        offer(1, 30, Weight.USER);

        run(20);

        assertFalse(isReported());
        assertTrue(log.size() <= 3 * CommitWindow.INITIAL_SIZE + 30);
    }
}
