package org.trestle.xmpp.stream;

import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.xml.Token;

/**
 * Controls when the input of one connection is processed and when it is suspended. Confined to the connection's event
 * loop.
 */
final class Inflow {
    private enum Taking {
        /** Input is processed unless it is suspended or backpressure applies. */
        USUAL,
        /** Input is processed unconditionally, in order to receive the peer's closing tag. */
        ALL,
        NOTHING
    }

    private final Supplier<@Nullable Token> source;
    private final Consumer<Token> taker;
    private final Consumer<Boolean> reading;
    private Taking taking = Taking.USUAL;
    private boolean heard;
    private int holds;
    private boolean wanted = true;
    private boolean draining;

    /**
     * @param source returns the next token, or null if none is available
     * @param taker receives the tokens while input is not suspended
     * @param reading enables or disables reading from the connection
     */
    Inflow(Supplier<@Nullable Token> source, Consumer<Token> taker, Consumer<Boolean> reading) {
        this.source = source;
        this.taker = taker;
        this.reading = reading;
    }

    /** Records that input has arrived. */
    void came() {
        heard = true;
    }

    /** Whether any input has arrived since the previous call. */
    boolean heard() {
        boolean was = heard;
        heard = false;
        return was;
    }

    /** Applies or releases backpressure on behalf of the recipients of the input. */
    void wanted(boolean on) {
        wanted = on;
        update();
    }

    /** Suspends input while other work is pending. */
    void hold() {
        holds++;
        update();
    }

    /** Undoes one {@link #hold} and processes the buffered input. */
    void goOn() {
        holds--;
        update();
        drain();
    }

    /** Called when the server has closed its stream. */
    void untilTheEnd() {
        taking = Taking.ALL;
        update();
    }

    /** Called when the connection has closed. */
    void over() {
        taking = Taking.NOTHING;
    }

    private void update() {
        reading.accept(taking != Taking.USUAL || (wanted && holds == 0));
    }

    boolean isDraining() {
        return draining;
    }

    /** Delivers the available tokens until input is suspended. */
    void drain() {
        if (draining) {
            return;
        }
        draining = true;
        try {
            while (taking == Taking.ALL || (taking == Taking.USUAL && wanted && holds == 0)) {
                Token token = source.get();
                if (token == null) {
                    break;
                }
                taker.accept(token);
            }
        } finally {
            draining = false;
        }
    }
}
