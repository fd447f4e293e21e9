package org.trestle.base.io;

import java.io.Closeable;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.BooleanSupplier;

/**
 * Decides whether this process may open a connection to anything outside its cluster. It may not while it runs the trial of a
 * restore, which has the addresses and the credentials of a cluster that is still in use.
 *
 * <p>Every class that opens connections asks here first, which {@code ArchitectureTest} enforces. Like the proxy for HTTP, the gate
 * belongs to the process, so that no capability can be wired without it. Thread-safe.
 */
public final class OutboundGate {
    /** Why a connection is refused, for operators. */
    public static final String REFUSAL = "this cluster is the trial of a restore, and contacts nothing outside itself";

    private static final Set<BooleanSupplier> CONDITIONS = new CopyOnWriteArraySet<>();

    private OutboundGate() {}

    /** Closes the gate whenever a condition holds, until the result is closed. The condition must not block. */
    public static Closeable closeWhile(BooleanSupplier condition) {
        CONDITIONS.add(condition);
        return () -> CONDITIONS.remove(condition);
    }

    public static boolean isClosed() {
        return CONDITIONS.stream().anyMatch(BooleanSupplier::getAsBoolean);
    }

    /** Fails like a connection that cannot be opened if the gate is closed. */
    public static void requireOpen() throws IOException {
        if (isClosed()) {
            throw new IOException(REFUSAL);
        }
    }
}
