package org.trestle.base.io;

import org.jspecify.annotations.Nullable;

/** A row or a message is corrupt or has a newer format version. */
public final class UnreadableDataException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final String reason;
    private final boolean newer;

    private UnreadableDataException(String reason, boolean newer, @Nullable Throwable cause) {
        super("a row or a message " + reason, cause);
        this.reason = reason;
        this.newer = newer;
    }

    static UnreadableDataException newer() {
        return new UnreadableDataException(
                "was written by a newer version of this program; update this node", true, null);
    }

    static UnreadableDataException damaged(String detail, @Nullable Throwable cause) {
        return new UnreadableDataException("is damaged: " + detail, false, cause);
    }

    /** Returns whether the data is intact but requires a newer version of this program. */
    public boolean isNewer() {
        return newer;
    }

    /** Returns the error message for {@code subject}, such as "account alice@example.com". */
    public String about(String subject) {
        return subject + " " + reason;
    }
}
