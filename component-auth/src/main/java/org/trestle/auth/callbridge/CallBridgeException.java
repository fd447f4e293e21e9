package org.trestle.auth.callbridge;

import org.trestle.auth.Obstacle;

/** A call bridge command failed. The message says what failed, why, and which command to run next. */
public final class CallBridgeException extends Exception {
    private static final long serialVersionUID = 1L;

    private final Obstacle obstacle;

    public CallBridgeException(String message) {
        this(Obstacle.INVALID, message);
    }

    public CallBridgeException(Obstacle obstacle, String message) {
        super(message);
        this.obstacle = obstacle;
    }

    public Obstacle obstacle() {
        return obstacle;
    }
}
