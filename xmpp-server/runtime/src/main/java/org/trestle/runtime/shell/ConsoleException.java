package org.trestle.runtime.shell;

import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;

/** A command failed. The message tells the operator what failed, why, and what to type next. */
public final class ConsoleException extends Exception {
    /** The {@link #code} of an internal error. */
    public static final String INTERNAL = "internal";

    private static final long serialVersionUID = 1L;

    /**
     * The category of the error; null means {@link ErrorCategory#INVALID}. Null is used in place of that constant
     * because the command-line programs also use this class, and {@link ErrorCategory} is not on their class path.
     */
    private final @Nullable ErrorCategory category;

    private boolean internal;
    private boolean preview;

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

    public static ConsoleException internal(Throwable cause) {
        ConsoleException failure =
                new ConsoleException("internal error (see the node's log for details): " + cause, cause);
        failure.internal = true;
        return failure;
    }

    /** Returns the result of a command that has only shown what it would change. For scripts, it is a refusal like any other. */
    public static ConsoleException preview(String message) {
        ConsoleException result = new ConsoleException(ErrorCategory.CONFLICT, message);
        result.preview = true;
        return result;
    }

    public boolean isPreview() {
        return preview;
    }

    /** Returns the value of the field {@code code} in a JSON result. */
    public String code() {
        return internal ? INTERNAL : category().code();
    }
}
