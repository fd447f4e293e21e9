package org.trestle.base.error;

/** The category of a failed command. Programs act on the category; people read the message. */
public enum ErrorCategory {
    /** The request itself is invalid. */
    INVALID,
    /** The caller lacks permission. */
    FORBIDDEN,
    /** The target does not exist. */
    MISSING,
    /** The request conflicts with existing data or with the server's state. */
    CONFLICT,
    /** The failure is temporary, so a retry may succeed. */
    BUSY
}
