package org.trestle.feature.support;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.Terminal;

/** Runs {@code xmpp} commands in this process. */
public final class TestConsole {
    private TestConsole() {}

    /** Runs the words of a command line, which must have no quotes, and returns the output. */
    public static String run(List<ConsoleCommand<?>> commands, String line) throws IOException {
        return run(commands, line, "");
    }

    /** Like {@link #run(List, String)}, and answers each prompt and each request for a file with the secret. */
    public static String run(List<ConsoleCommand<?>> commands, String line, String secret) throws IOException {
        return run(commands, List.of(line.strip().split(" +")), secret);
    }

    public static String run(List<ConsoleCommand<?>> commands, List<String> words, String secret) throws IOException {
        StringBuilder output = new StringBuilder();
        new CommandDispatcher(commands).run(new CommandLineInvocation("xmpp", words), new Terminal() {
            @Override
            public void out(String text) {
                output.append(text);
            }

            @Override
            public void err(String text) {
                output.append(text);
            }

            @Override
            public byte[] file(String name) {
                return secret.getBytes(StandardCharsets.UTF_8);
            }

            @Override
            public String secret(String prompt) {
                return secret;
            }
        });
        return output.toString();
    }
}
