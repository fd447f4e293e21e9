package org.trestle.xmpp.stream.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.protocol.xml.Token;

final class PausedInputTest {
    private int buffered;
    private int handled;
    private boolean readsSocket = true;
    private final InboundFlowController input =
            new InboundFlowController(this::next, token -> handleAndPause(), on -> readsSocket = on);

    private @Nullable Token next() {
        return buffered-- > 0 ? new Token.Close() : null;
    }

    private void handleAndPause() {
        handled++;
        input.wanted(false);
    }

    @Test
    void theSocketIsReadOnlyWhenTheBufferIsEmpty() {
        buffered = 3;
        input.drain();
        for (int turn = 1; turn <= 3; turn++) {
            assertEquals(turn, handled);
            input.wanted(true);
            assertFalse(readsSocket);
            input.drain();
        }
        assertTrue(readsSocket);
    }

    @ParameterizedTest
    @CsvSource({"5, 5", "100, 1"})
    void onlyAShortBacklogIsHandledWhenTheConnectionCloses(int sent, int expected) {
        buffered = sent;
        input.drain();
        input.drainLastTokens();
        assertEquals(expected, handled);
    }
}
