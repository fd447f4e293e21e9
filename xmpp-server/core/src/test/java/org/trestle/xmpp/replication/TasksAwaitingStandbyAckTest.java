package org.trestle.xmpp.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.time.SimTimers;

final class TasksAwaitingStandbyAckTest {
    @ParameterizedTest
    @CsvSource({"false, 600", "true, 5000"})
    void deliveryPausesForTheDocumentedTime(boolean isStandbyResponsive, int millis) {
        SimTimers timers = new SimTimers();
        AtomicBoolean hasRun = new AtomicBoolean();
        new TasksAwaitingStandbyAck(
                        Runnable::run, timers, () -> isStandbyResponsive, () -> CompletableFuture.completedFuture(null))
                .add(() -> hasRun.set(true));
        timers.advance(Duration.ofMillis(millis - 1));
        assertFalse(hasRun.get());
        timers.advance(Duration.ofMillis(1));
        assertTrue(hasRun.get());
    }
}
