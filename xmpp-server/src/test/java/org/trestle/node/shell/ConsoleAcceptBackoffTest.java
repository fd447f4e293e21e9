package org.trestle.node.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ConsoleAcceptBackoffTest {

    @Test
    void theDelayGrowsAndIsResetByAnAcceptedCommand() {
        ConsoleAcceptBackoff rests = new ConsoleAcceptBackoff();
        IOException full = new IOException("Too many open files");
        Duration all = Duration.ZERO;
        for (int i = 0; i < 20; i++) {
            all = all.plus(rests.failed(full));
        }
        assertEquals(ConsoleAcceptBackoff.MAX_DELAY, rests.failed(full));
        assertEquals(31_150, all.toMillis(), "20 attempts in half a minute, not thousands a second");
        rests.accepted();
        assertEquals(ConsoleAcceptBackoff.MIN_DELAY, rests.failed(full));
    }
}
