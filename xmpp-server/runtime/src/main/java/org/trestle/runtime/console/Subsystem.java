package org.trestle.runtime.console;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.trestle.runtime.shell.ConsoleException;

/**
 * A functional part of a node, such as the TURN relay. The node starts its subsystems in order, and stops them in reverse
 * order. All methods may block.
 */
public interface Subsystem extends AutoCloseable {

    /** Returns the name used in log messages. */
    String name();

    /**
     * Diagnoses the subsystem and its dependencies on demand, and returns what is verified, what has failed and what
     * could not be verified. Takes a few seconds at most, and stops when its thread is interrupted.
     */
    default List<DiagnosticFinding> findings() throws ConsoleException {
        return List.of();
    }

    /** Returns the items of the checklist for production that are open in this subsystem. Does not block. */
    default List<ProductionAdvice> advice() {
        return List.of();
    }

    /**
     * Returns the server functions, such as logins, that {@link #findings} checks. They are reported as not verified if
     * that method fails or times out.
     */
    default Set<HealthCheckCategory> diagnosedFunctions() {
        return EnumSet.allOf(HealthCheckCategory.class);
    }

    /**
     * Tests the enabled services without which the node would keep running. A restart is complete only when those that
     * worked before it work again. May be called before {@link #start}, on another thread.
     */
    default List<ServiceState> services() {
        return List.of();
    }

    /** Starts the subsystem if it is enabled on this node. */
    default void start() throws ConsoleException {}

    /** Stops the subsystem. May be called even if it was never started. */
    @Override
    default void close() throws ConsoleException {}
}
