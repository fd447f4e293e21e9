package org.trestle.node.shell;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.Obstacle;

/** A command failed. The message tells the operator what failed, why, and what to type next. */
public final class ConsoleException extends Exception {
    private static final long serialVersionUID = 1L;

    /**
     * Null stands for {@link Obstacle#INVALID}, because that class is not in the only jar that the console programs
     * load.
     */
    private final @Nullable Obstacle obstacle;

    public ConsoleException(String message) {
        super(message);
        this.obstacle = null;
    }

    public ConsoleException(String message, Throwable cause) {
        super(message, cause);
        this.obstacle = null;
    }

    public ConsoleException(Obstacle obstacle, String message) {
        super(message);
        this.obstacle = obstacle;
    }

    public ConsoleException(Obstacle obstacle, String message, Throwable cause) {
        super(message, cause);
        this.obstacle = obstacle;
    }

    public Obstacle obstacle() {
        return obstacle == null ? Obstacle.INVALID : obstacle;
    }
}
