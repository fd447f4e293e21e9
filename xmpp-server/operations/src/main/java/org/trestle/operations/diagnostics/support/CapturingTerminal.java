package org.trestle.operations.diagnostics.support;

import java.io.IOException;
import java.util.List;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** Runs a command and captures its output. */
final class CapturingTerminal implements Terminal {
    /** The maximum number of characters captured per command. */
    private static final int MAX_OUTPUT_CHARS = 1 << 20;

    private final StringBuilder output = new StringBuilder();

    private CapturingTerminal() {}

    static String run(CommandDispatcher commands, String words) {
        CapturingTerminal listener = new CapturingTerminal();
        try {
            commands.run(new CommandLineInvocation("trestle", List.of(words.split(" "))), listener);
        } catch (IOException impossible) {
            listener.err("the command was aborted: " + impossible.getMessage() + "\n");
        }
        return "$ " + words + "\n" + listener.output;
    }

    @Override
    public void out(String text) {
        int left = Math.max(0, MAX_OUTPUT_CHARS - output.length());
        output.append(text, 0, Math.min(left, text.length()));
        if (text.length() > left) {
            output.append("\n… and more\n");
        }
    }

    @Override
    public void err(String text) {
        out(text);
    }

    @Override
    public byte[] file(String name) throws ConsoleException {
        throw new ConsoleException("files are not available in a support bundle");
    }

    @Override
    public String secret(String prompt) throws ConsoleException {
        throw new ConsoleException("cannot prompt while creating a support bundle");
    }
}
