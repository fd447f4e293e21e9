package org.trestle.xmpp.stream.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.xml.Token;

final class InboundFlowControllerTest {
    @Test
    void anObstacleStopsTheInputBetweenTwoTokensUntilItIsRemoved() {
        Deque<Token> buffered = new ArrayDeque<>(Collections.nCopies(3, new Token.Close()));
        List<Token> handled = new ArrayList<>();
        List<Boolean> reading = new ArrayList<>();
        CompletableFuture<Void> removed = new CompletableFuture<>();
        InboundFlowController input = new InboundFlowController(buffered::poll, handled::add, reading::add);
        input.gate(() -> handled.isEmpty() || removed.isDone() ? null : removed, Runnable::run);

        input.drain();
        input.drain();
        assertEquals(1, handled.size());
        assertEquals(List.of(false), reading);

        removed.complete(null);
        assertEquals(3, handled.size());
        assertEquals(List.of(false, true), reading);
    }
}
