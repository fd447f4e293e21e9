package org.trestle.runtime.shell;

/**
 * Thrown when the operator's side cannot provide what a command asked for; the message is for the operator. The node
 * converts it to a {@link ConsoleException}. The console programs cannot use that class, because it depends on classes
 * outside the single jar that they load.
 */
final class TerminalException extends Exception {
    private static final long serialVersionUID = 1L;

    TerminalException(String message) {
        super(message);
    }

    TerminalException(String message, Throwable cause) {
        super(message, cause);
    }
}
