package org.trestle.node.console;

import java.util.List;
import org.trestle.node.shell.ConsoleException;

/**
 * Something that a node can do, such as relaying: what the node has to know of the package that does it. The node holds a
 * list of them, begins them in order, answers their commands, and stops them in reverse order. All methods may block.
 */
public interface Capability extends AutoCloseable {

    /** For the log. */
    String name();

    /** Returns the commands of this capability: its static {@link CommandDefinition}s, bound to their handlers. */
    default List<Verb<?>> verbs() {
        return List.of();
    }

    /** What must be right for it to serve, each with whether it is, and in words what to do; empty when it is not to run. */
    default List<Check> checks() {
        return List.of();
    }

    /**
     * What is wrong with it, or with what it needs, found out anew because somebody asks. Takes some seconds at most, and stops
     * when its thread is interrupted.
     */
    default List<Finding> findings() throws ConsoleException {
        return List.of();
    }

    /** Starts it, if it is to run on this node. */
    default void begin() throws ConsoleException {}

    /** Ends it, also when it never began. */
    @Override
    default void close() throws ConsoleException {}
}
