package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.server.ManualTimers;

final class MoveBatcherTest {
    private final ManualTimers timers = new ManualTimers();
    private final List<String> events = new ArrayList<>();
    private boolean isStorm;
    private final MoveBatcher batcher = new MoveBatcher(timers, () -> isStorm, moves -> {
        events.add("entry");
        moves.run();
        events.add("end");
    });

    private void move() {
        batcher.awaitBatch().thenRun(() -> events.add("move"));
    }

    @Test
    void aMoveWithoutAStormStartsAtOnce() {
        move();
        assertEquals(List.of("move"), events);
    }

    @Test
    void theMovesOfAStormShareAnEntryWithinOneInterval() {
        isStorm = true;
        move();
        timers.advance(MoveBatcher.INTERVAL.minusMillis(1));
        move();
        assertEquals(List.of(), events);
        timers.advance(MoveBatcher.INTERVAL.dividedBy(2));
        assertEquals(List.of("entry", "move", "move", "end"), events);

        events.clear();
        move();
        isStorm = false;
        timers.advance(MoveBatcher.INTERVAL);
        assertEquals(List.of("entry", "move", "end"), events);
    }
}
