package org.trestle.xmpp.stream.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.loop.FairScheduler;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.buffer.EvictingMemoryBudget;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.xml.StartTag;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.InputPolicy;
import org.trestle.xmpp.stream.InputState;

final class InboundFlowControllerTest {
    private static final int TOKEN_BYTES = 1000;
    private static final long NANOS_PER_TOKEN = 10_000;
    private static final Token STANZA = element("message");
    private static final Token ACK = element("a");

    private final EvictingMemoryBudget budget = new EvictingMemoryBudget(
            ConnectionResourceBudgets.INPUT_BUFFERS, 3000 * TOKEN_BYTES, new SimpleMeterRegistry());
    private final Queue<Token> unparsed = new ArrayDeque<>();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<Token> handled = new ArrayList<>();
    private final FakeConnection connection = new FakeConnection();
    private final InboundFlowController input = new InboundFlowController(connection, budget);
    private CompletableFuture<Void> obstacle = CompletableFuture.completedFuture(null);
    private int window = Integer.MAX_VALUE;
    private int unacknowledged;
    private boolean reading = true;
    private boolean acceptsOutput = true;
    private boolean ended;
    private boolean endDeferred;
    private boolean isDelayingReads;

    private final class FakeConnection implements InboundFlowController.Connection, InputPolicy, FairScheduler.Host {
        private final FairScheduler scheduler = new FairScheduler(this, () -> handled.size() * NANOS_PER_TOKEN);
        private Runnable afterHandling = () -> {};
        private final WorkShare share = new WorkShare(() -> this, () -> Principal.account("alice"));

        @Override
        public FairScheduler scheduler() {
            return scheduler;
        }

        @Override
        public void executeAfterPoll(Runnable task) {
            tasks.add(() -> {
                scheduler.beginRound();
                task.run();
            });
        }

        @Override
        public WorkShare share() {
            return share;
        }

        @Override
        public void runNow(Runnable task) {
            task.run();
        }

        @Override
        public boolean isEndDeferred() {
            return endDeferred;
        }

        @Override
        public @Nullable Token next() {
            return unparsed.poll();
        }

        @Override
        public void handle(Token token) {
            handled.add(token);
            unacknowledged = ACK.equals(token) ? 0 : unacknowledged + 1;
            afterHandling.run();
        }

        @Override
        public boolean hasInput() {
            return !unparsed.isEmpty();
        }

        @Override
        public void read(boolean on) {
            reading = on;
        }

        @Override
        public void stopDelayingReads() {
            isDelayingReads = false;
        }

        @Override
        public long unparsedBytes() {
            return (long) unparsed.size() * TOKEN_BYTES;
        }

        @Override
        public boolean probeOutput() {
            return acceptsOutput;
        }

        @Override
        public ConnectionPeer peer() {
            return ConnectionPeer.direct(new InetSocketAddress("192.0.2.1", 1));
        }

        @Override
        public void abort() {}

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public @Nullable CompletionStage<?> obstacle() {
            return obstacle.isDone() ? null : obstacle;
        }

        @Override
        public boolean mayOvertake(Token.Child element) {
            return ACK.equals(element);
        }

        @Override
        public boolean needsAcknowledgement() {
            return unacknowledged >= window;
        }
    }

    private static Token element(String name) {
        return new Token.Child(new StartTag("", name, List.of(), ""), new byte[TOKEN_BYTES], false);
    }

    @BeforeEach
    void pause() {
        input.open(connection, Priority.ACCOUNT);
        input.wanted(false);
    }

    private void receive(int count, Token token) {
        for (int i = 0; i < count; i++) {
            unparsed.add(token);
        }
        input.drain();
        runTasks();
    }

    private void resume() {
        input.wanted(true);
        runTasks();
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void readsAheadWithinAThirdOfTheBudget() {
        receive(500, STANZA);
        assertTrue(reading);
        receive(1500, STANZA);
        assertFalse(reading);
        assertEquals(InputState.UNREAD, input.state());
        assertEquals(budget.limit() / 3.0, (double) budget.used(), 3 * TOKEN_BYTES);
        resume();
        assertEquals(2000, handled.size());
        assertTrue(reading);
        assertEquals(0, budget.used());
    }

    @Test
    void readsAreDelayedOnlyBehindALongBacklogThatNeedsNoAcknowledgement() {
        receive(10, STANZA);
        assertFalse(input.mayDelayReads());
        receive(10, STANZA);
        assertTrue(input.mayDelayReads());
        window = 0;
        assertFalse(input.mayDelayReads());
        window = Integer.MAX_VALUE;

        isDelayingReads = true;
        resume();
        assertFalse(isDelayingReads);

        input.open(connection, Priority.RESERVED);
        input.wanted(false);
        receive(20, STANZA);
        assertFalse(input.mayDelayReads(), "calls wait for a bridge's acknowledgements");
    }

    @Test
    void closingEvadesNeitherTheBackpressureNorTheOtherTasks() {
        receive(2000, STANZA);
        input.disconnected(true, () -> ended = true);
        assertEquals(List.of(), handled);
        input.wanted(true);
        tasks.remove().run();
        assertFalse(ended);
        runTasks();
        assertEquals(2000, handled.size());
        assertTrue(ended);
        assertEquals(0, budget.used());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aNegotiationThatOutlastsItsPeerContinuesOnlyForFurtherInput(int stanzas) {
        InboundFlowController negotiating = new InboundFlowController(connection, budget);
        connection.afterHandling = negotiating::suspend;
        unparsed.add(element("bind"));
        unparsed.addAll(Collections.nCopies(stanzas, STANZA));
        negotiating.disconnected(true, () -> ended = true);
        assertEquals(1, handled.size());
        assertEquals(stanzas == 0, ended);
    }

    private void receiveMoreThanASlice() {
        resume();
        unparsed.addAll(Collections.nCopies(1000, STANZA));
        input.drain();
        assertEquals(200, handled.size());
    }

    @Test
    void aPeerWhoseInputAwaitsATurnIsNeitherReadNorSilent() {
        receiveMoreThanASlice();
        assertFalse(reading);
        assertTrue(input.receivedSinceLastCheck());
        assertTrue(input.receivedSinceLastCheck());
        runTasks();
        assertEquals(1000, handled.size());
        assertTrue(reading);
        assertFalse(input.receivedSinceLastCheck());
    }

    @Test
    void inputThatAwaitsATurnIsFinalWhenItsPeerHasLeft() {
        receiveMoreThanASlice();
        unparsed.add(new Token.Close());
        assertEquals(InputState.CURRENT, input.state());
        endDeferred = true;
        assertEquals(InputState.DISCONNECTED, input.state());
        input.parseDeferredInput();
        assertEquals(InputState.CLOSED, input.state());
        input.disconnected(true, () -> ended = true);
        assertFalse(ended);
        runTasks();
        assertEquals(1001, handled.size());
        assertTrue(ended);
        assertEquals(InputState.CURRENT, input.state(), "a new login would wait for this input forever");
    }

    @Test
    void aPausedConnectionWithoutInputEndsAtOnce() {
        input.disconnected(true, () -> ended = true);
        assertTrue(ended);
    }

    @Test
    void aClosedConnectionCannotExceedTheBudget() {
        receive(4000, STANZA);
        input.disconnected(true, () -> ended = true);
        runTasks();
        assertTrue(ended);
        assertEquals(0, budget.used());
    }

    @Test
    void acknowledgementsPaceABacklogUntilTheClosingTag() {
        window = 100;
        receive(500, STANZA);
        resume();
        assertEquals(100, handled.size());
        receive(1, ACK);
        assertEquals(201, handled.size());
        receive(1, new Token.Close());
        assertEquals(502, handled.size());
    }

    @Test
    void aFullBacklogAdvancesToTheAcknowledgementOnlyWhileThePeerAcceptsOutput() {
        window = 100;
        acceptsOutput = false;
        receive(2000, STANZA);
        receive(1, ACK);
        resume();
        assertEquals(100, handled.size());
        acceptsOutput = true;
        resume();
        assertTrue(handled.contains(ACK));
    }

    @Test
    void anObstacleStopsAllInputUntilItIsRemoved() {
        obstacle = new CompletableFuture<>();
        resume();
        receive(1, STANZA);
        receive(1, ACK);
        assertEquals(List.of(), handled);
        assertFalse(reading);
        obstacle.complete(null);
        runTasks();
        assertEquals(List.of(STANZA, ACK), handled);
        assertTrue(reading);
    }
}
