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
    @Test
    void relayThatStartsAfterTheTimeoutIsStopped() {
        CompletableFuture<String> relay = new CompletableFuture<>();
        List<String> stopped = new ArrayList<>();
        ConsoleException late = assertThrows(
                ConsoleException.class, () -> RelayLauncher.awaitOrUndo(relay, Duration.ofMillis(10), stopped::add));
        assertTrue(late.getMessage().contains("turn restart"), late.getMessage());
        assertEquals(List.of(), stopped);
        relay.complete("the relay");
        assertEquals(List.of("the relay"), stopped);
    }
}
