package org.trestle.runtime.shell;

import java.util.List;

/**
 * A command line as the operator typed it.
 *
 * @param program the name of the program: xmpp, turn, pki, user, dns or trestle
 * @param arguments everything after the name of the program, except {@code --node DIR}
 */
public record CommandLineInvocation(String program, List<String> arguments) {
    public CommandLineInvocation {
        arguments = List.copyOf(arguments);
    }
}
