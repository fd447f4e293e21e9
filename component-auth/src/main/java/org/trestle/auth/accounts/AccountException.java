package org.trestle.auth.accounts;

import org.trestle.auth.Obstacle;

/** An account command failed. The message says what failed, why, and which command to run next. */
public final class AccountException extends Exception {
    private static final long serialVersionUID = 1L;

    private final Obstacle obstacle;

    public AccountException(String message) {
        this(Obstacle.INVALID, message);
    }

    public AccountException(Obstacle obstacle, String message) {
        super(message);
        this.obstacle = obstacle;
    }

    public Obstacle obstacle() {
        return obstacle;
    }
}
