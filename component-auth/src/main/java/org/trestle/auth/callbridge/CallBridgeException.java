package org.trestle.auth.callbridge;

import org.trestle.base.error.CategorizedFailure;
import org.trestle.base.error.ErrorCategory;

/** A call bridge command failed. The message says what failed, why, and which command to run next. */
public final class CallBridgeException extends Exception implements CategorizedFailure {
    private static final long serialVersionUID = 1L;

    private final ErrorCategory category;

    public CallBridgeException(ErrorCategory category, String message) {
        super(message);
        this.category = category;
    }

    @Override
    public ErrorCategory category() {
        return category;
    }
}
