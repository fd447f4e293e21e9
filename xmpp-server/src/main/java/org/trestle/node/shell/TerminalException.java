package org.trestle.node.shell;

/**
 * The operator's side cannot provide what a command asked for; the message is for the operator. The node converts it to
 * a {@link ConsoleException}, which depends on more than the single jar that the console programs load.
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
