package org.trestle.feature.calls.space;

import org.jspecify.annotations.Nullable;
import org.trestle.base.error.CategorizedFailure;
import org.trestle.base.error.ErrorCategory;

/** A refused change of a space, a live call or the guest policy. The message is written for an operator. */
public final class MeetingSpaceException extends RuntimeException implements CategorizedFailure {
    private static final long serialVersionUID = 1L;

    private final ErrorCategory category;
    private final @Nullable String field;

    public MeetingSpaceException(ErrorCategory category, String message) {
        this(category, null, message);
    }

    public MeetingSpaceException(ErrorCategory category, @Nullable String field, String message) {
        super(message);
        this.category = category;
        this.field = field;
    }

    @Override
    public ErrorCategory category() {
        return category;
    }

    /** Returns the API name of the field whose value is invalid or already in use, or null if no field is the cause. */
    public @Nullable String field() {
        return field;
    }
}
