package org.trestle.base.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.base.loop.ConnectionPlacement.CLIENT_WEIGHT;
import static org.trestle.base.loop.ConnectionPlacement.COMPONENT_WEIGHT;
import static org.trestle.base.loop.ConnectionPlacement.FULL_WEIGHT;

import io.netty.channel.DefaultEventLoop;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionPlacementTest {
    private static final class Loop extends DefaultEventLoop implements MonitoredLoop {
        long cpuNanos;

        @Override
        public boolean isIdle() {
            return true;
        }

        @Override
        public long cpuNanos() {
            return cpuNanos;
        }
    }

    private final List<Loop> loops = Stream.generate(Loop::new).limit(4).toList();
    private long nanos;
    private final ConnectionPlacement placement = new ConnectionPlacement(loops, () -> nanos);

    @Test
    void clientsFillTwoLoopsAtATimeAndThenAllLoopsEvenly() {
        assertEquals(List.of(FULL_WEIGHT, FULL_WEIGHT, 0, 0), place(2 * FULL_WEIGHT, CLIENT_WEIGHT));
        assertEquals(List.of(0, 0, FULL_WEIGHT, FULL_WEIGHT), place(2 * FULL_WEIGHT, CLIENT_WEIGHT));
        assertEquals(List.of(10, 10, 10, 10), place(40, CLIENT_WEIGHT));
    }

    @Test
    void aFewComponentsFillALoop() {
        assertEquals(List.of(8, 8, 2, 2), place(20, COMPONENT_WEIGHT));
    }

    @Test
    void aClosedConnectionFreesItsPlaceOnce() {
        List<ConnectionPlacement.Slot> slots = List.of(placement.place(FULL_WEIGHT), placement.place(FULL_WEIGHT));
        slots.forEach(ConnectionPlacement.Slot::release);
        slots.forEach(ConnectionPlacement.Slot::release);
        assertEquals(List.of(1, 1, 1, 1), place(4, FULL_WEIGHT));
    }

    @Test
    void aLoopGetsNoConnectionsWhileItIsBusy() {
        work(90, 40, 0, 0);
        assertEquals(List.of(0, 4, 4, 0), place(8, CLIENT_WEIGHT));
        work(90, 90, 90, 0);
        assertEquals(List.of(2, 2, 2, 2), place(8, CLIENT_WEIGHT));
        work(10, 10, 10, 0);
        assertEquals(List.of(4, 4, 0, 0), place(8, CLIENT_WEIGHT));
    }

    private void work(int... percentByLoop) {
        long interval = ConnectionPlacement.SAMPLE_INTERVAL.toNanos();
        nanos += interval;
        for (int i = 0; i < percentByLoop.length; i++) {
            loops.get(i).cpuNanos += interval * percentByLoop[i] / 100;
        }
    }

    /** Returns how many of these connections each loop gets. */
    private List<Integer> place(int connections, int weight) {
        int[] counts = new int[loops.size()];
        for (int i = 0; i < connections; i++) {
            counts[loops.indexOf(placement.place(weight).loop())]++;
        }
        return Arrays.stream(counts).boxed().toList();
    }
}
