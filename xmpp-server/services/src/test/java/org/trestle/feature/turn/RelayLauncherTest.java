package org.trestle.feature.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.shell.ConsoleException;

final class RelayLauncherTest {
    private final CompletableFuture<String> relay = new CompletableFuture<>();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final List<String> events = new ArrayList<>();

    private ConsoleException failedStart() {
        return assertThrows(
                ConsoleException.class,
                () -> RelayLauncher.awaitOrUndo(
                        relay,
                        Duration.ofMillis(10),
                        late -> {
                            events.add("stop " + late);
                            return stopped;
                        },
                        () -> events.add("retry")));
    }

    @Test
    void aLateRelayIsStoppedAndRetriedOnceItsPortsAreFree() {
        ConsoleException late = failedStart();
        assertTrue(late.getMessage().contains("turn restart"), late.getMessage());
        assertEquals(List.of(), events);
        relay.complete("the relay");
        assertEquals(List.of("stop the relay"), events);
        stopped.complete(null);
        assertEquals(List.of("stop the relay", "retry"), events);
    }

    @Test
    void aStartThatFailsInTimeIsNotRetried() {
        relay.completeExceptionally(new IllegalStateException("the port is in use"));
        failedStart();
        assertEquals(List.of(), events);
    }
}
