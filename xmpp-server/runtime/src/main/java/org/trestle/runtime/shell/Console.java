package org.trestle.runtime.shell;

import java.io.IOException;

/** Executes console commands. */
@FunctionalInterface
public interface Console {

    /** Runs one command on a console thread, which may block. Returns the exit status: 0 for success, 1 for failure. */
    int run(CommandLineInvocation invocation, Terminal terminal) throws IOException;
}
