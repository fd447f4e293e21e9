package org.trestle.node;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.trestle.admin.manual.Manual;
import org.trestle.admin.manual.ManualFiles;
import org.trestle.admin.manual.ShellCompletion;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.CommandLineClient;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/**
 * Provides help, manual pages and completion without a running node. The console client finds this class and its
 * methods by reflection.
 */
public final class Help {

    private Help() {}

    /** Prints the help that a node would print for these arguments, and returns the exit code. */
    public static int show(String program, List<String> typed, OutputStream out) throws IOException {
        return Capabilities.commands().run(new CommandLineInvocation(program, typed), new OutputOnlyTerminal(out));
    }

    /** Prints a manual page or the shell completion script. */
    public static int manual(String program, List<String> typed, OutputStream out) throws IOException {
        List<ConsoleCommand<?>> commands = Capabilities.commands().commands();
        String page = typed.size() < 2 ? program : typed.get(1);
        String text;
        if (typed.get(0).equals("completion")) {
            text = ShellCompletion.of(commands);
        } else if (Manual.PAGES.contains(page)) {
            text = new Manual(commands).page(page);
        } else {
            out.write(("FAILURE: unknown manual page \"" + page + "\"; available: " + String.join(", ", Manual.PAGES)
                            + "\n")
                    .getBytes(StandardCharsets.UTF_8));
            return 1;
        }
        out.write(text.getBytes(StandardCharsets.UTF_8));
        return 0;
    }

    /** Writes all manual pages and completion scripts under a directory such as {@code /usr/share}, for packaging. */
    public static void main(String[] folder) throws IOException {
        new ManualFiles(Capabilities.commands().commands()).write(Path.of(folder[0]));
    }

    /** An output-only terminal, which cannot read files or prompt. */
    record OutputOnlyTerminal(OutputStream stream) implements Terminal {
        @Override
        public boolean isScreen() {
            return CommandLineClient.isScreen();
        }

        @Override
        public void out(String text) throws IOException {
            stream.write(text.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public void err(String text) throws IOException {
            out(text);
        }

        @Override
        public byte[] file(String name) throws ConsoleException {
            throw new ConsoleException("no node is running");
        }

        @Override
        public String secret(String prompt) throws ConsoleException {
            throw new ConsoleException("no node is running");
        }
    }
}
