package org.trestle.runtime.shell;

import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;

/** A command failed. The message tells the operator what failed, why, and what to type next. */
public final class ConsoleException extends Exception {
    private static final long serialVersionUID = 1L;

    /**
     * The category of the error; null means {@link ErrorCategory#INVALID}. Null is used in place of that constant
     * because the command-line programs also use this class, and {@link ErrorCategory} is not on their class path.
     */
    private final @Nullable ErrorCategory category;

    public ConsoleException(String message) {
        super(message);
        this.category = null;
    }

    public ConsoleException(String message, Throwable cause) {
        super(message, cause);
        this.category = null;
    }

    public ConsoleException(ErrorCategory category, String message) {
        super(message);
        this.category = category;
    }

    public ConsoleException(ErrorCategory category, String message, Throwable cause) {
        super(message, cause);
        this.category = category;
    }

    public ErrorCategory category() {
        return category == null ? ErrorCategory.INVALID : category;
    }
}
