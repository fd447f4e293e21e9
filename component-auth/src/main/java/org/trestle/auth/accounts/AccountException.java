package org.trestle.auth.accounts;

import org.trestle.base.error.CategorizedFailure;
import org.trestle.base.error.ErrorCategory;

/** An account command failed. The message says what failed, why, and which command to run next. */
public final class AccountException extends Exception implements CategorizedFailure {
    private static final long serialVersionUID = 1L;

    private final ErrorCategory category;

    public AccountException(String message) {
        this(ErrorCategory.INVALID, message);
    }

    public AccountException(ErrorCategory category, String message) {
        super(message);
        this.category = category;
    }

    @Override
    public ErrorCategory category() {
        return category;
    }
}
