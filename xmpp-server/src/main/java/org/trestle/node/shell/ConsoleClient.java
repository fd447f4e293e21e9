package org.trestle.node.shell;

import java.io.IOException;
import org.trestle.runtime.shell.CommandLineClient;

/** The entry point of the console programs, which start with only this module and {@code runtime} on the class path. */
public final class ConsoleClient {
    private ConsoleClient() {}

    /** The first argument is the name of the program; the others are its command line. */
    public static void main(String[] arguments) throws IOException {
        CommandLineClient.main(arguments);
    }
}
