package org.trestle.xmpp.stream.transport;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Token;

/**
 * Controls when the input of one connection is processed and when it is suspended. Confined to the connection's event
 * loop.
 */
public final class InboundFlowController {
    private enum Mode {
        /** Input is processed unless it is suspended or backpressure applies. */
        USUAL,
        /** Input is processed unconditionally, in order to receive the peer's closing tag. */
        ALL,
        NOTHING
    }

    private static final int MAX_LAST_TOKENS = 16;

    private final Supplier<@Nullable Token> source;
    private final Consumer<Token> sink;
    private final Consumer<Boolean> reading;
    private Mode mode = Mode.USUAL;
    private boolean receivedSinceLastCheck;
    private Runnable listener = () -> {};
    private BooleanSupplier gate = () -> true;
    private int suspensions;
    private boolean wanted = true;
    private boolean draining;

    /** Whether input from before a pause may be left. Reading more first would let the buffer grow with every pause. */
    private boolean hasBacklog;

    /**
     * @param source returns the next token, or null if none is available
     * @param sink receives the tokens while input is not suspended
     * @param reading enables or disables reading from the connection
     */
    public InboundFlowController(Supplier<@Nullable Token> source, Consumer<Token> sink, Consumer<Boolean> reading) {
        this.source = source;
        this.sink = sink;
        this.reading = reading;
    }

    /** Records that input has arrived. */
    public void markReceived() {
        if (!receivedSinceLastCheck) {
            receivedSinceLastCheck = true;
            listener.run();
        }
    }

    /** Runs {@code other} for the first input after each {@link #receivedSinceLastCheck}. */
    public void watch(Runnable other) {
        listener = other;
    }

    /** Whether any input has arrived since the previous call. */
    public boolean receivedSinceLastCheck() {
        boolean was = receivedSinceLastCheck;
        receivedSinceLastCheck = false;
        return was;
    }

    /**
     * Stops reading ({@code on} is false) or continues it, as backpressure. To continue, the caller must also
     * {@link #drain}.
     */
    public void wanted(boolean on) {
        wanted = on;
        if (!on) {
            hasBacklog = true;
        }
        update();
    }

    /**
     * Asks {@code obstacle} before each token. If it returns a stage, input is suspended until that has completed.
     *
     * @param loop runs a task on the connection's event loop
     */
    public void gate(Supplier<@Nullable CompletionStage<?>> obstacle, Executor loop) {
        gate = () -> {
            CompletionStage<?> removed = obstacle.get();
            if (removed != null) {
                suspend();
                removed.whenComplete((result, failure) -> loop.execute(this::resume));
            }
            return removed == null;
        };
    }

    /** Suspends input while other work is pending. */
    public void suspend() {
        suspensions++;
        update();
    }

    /** Undoes one {@link #suspend} and processes the buffered input. */
    public void resume() {
        suspensions--;
        update();
        drain();
    }

    /**
     * Reads and processes all further input regardless of backpressure, in order to receive the peer's closing tag.
     * Called when the server has closed its stream.
     */
    public void readUntilClosed() {
        mode = Mode.ALL;
        update();
    }

    /**
     * Passes on the input that backpressure has held back when the connection closes, because a script may send a few
     * stanzas and leave without waiting. A longer backlog is dropped, so that closing does not evade the backpressure.
     */
    public void drainLastTokens() {
        if (!hasBacklog || draining || mode != Mode.USUAL || suspensions > 0 || !gate.getAsBoolean()) {
            return;
        }
        List<Token> last = Stream.generate(source)
                .takeWhile(Objects::nonNull)
                .limit(MAX_LAST_TOKENS + 1)
                .toList();
        if (last.size() <= MAX_LAST_TOKENS) {
            last.forEach(sink);
        }
    }

    /** Stops passing on input. Called when the connection has closed. */
    public void stop() {
        mode = Mode.NOTHING;
    }

    private void update() {
        reading.accept(mode != Mode.USUAL || (wanted && !hasBacklog && suspensions == 0));
    }

    private void endBacklog() {
        if (hasBacklog) {
            hasBacklog = false;
            update();
        }
    }

    public boolean isDraining() {
        return draining;
    }

    /** Delivers the available tokens until input is suspended. */
    public void drain() {
        if (draining) {
            return;
        }
        draining = true;
        try {
            while (mode == Mode.ALL || (mode == Mode.USUAL && wanted && suspensions == 0 && gate.getAsBoolean())) {
                Token token = source.get();
                if (token == null) {
                    endBacklog();
                    break;
                }
                sink.accept(token);
            }
        } finally {
            draining = false;
        }
    }
}
