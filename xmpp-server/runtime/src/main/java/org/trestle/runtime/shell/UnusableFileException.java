package org.trestle.runtime.shell;

import java.io.IOException;

/** An operator's file cannot be read to its end. The message gives the cause and the remedy. */
public final class UnusableFileException extends IOException {
    private static final long serialVersionUID = 1L;

    public UnusableFileException(String message) {
        super(message);
    }
}
