package org.trestle.node;

import ch.qos.logback.classic.Level;
import java.io.FileDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.operations.restart.RestartCommand;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.DataDirectoryLocator;
import org.trestle.runtime.shell.LocalTerminal;

/** The entry point of {@code trestle node restart}. */
public final class RestartMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final String NODE = "--node";

    private RestartMain() {}

    /** Runs the command; {@code typed} holds the arguments after {@code node}. */
    public static void main(String[] typed) throws IOException {
        if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
            root.setLevel(Level.OFF); // Suppress log output, so that only the progress and the result are printed.
        }
        List<String> words = new ArrayList<>(List.of("node"));
        String data = null;
        List<String> arguments = List.of(typed);
        for (int i = 0; i < arguments.size(); i++) {
            String word = arguments.get(i);
            if (word.startsWith(NODE + "=")) {
                data = word.substring(NODE.length() + 1);
            } else if (word.equals(NODE) && i + 1 < arguments.size()) {
                data = arguments.get(++i);
            } else {
                words.add(word);
            }
        }
        ConsoleCommand<?> restart = RestartCommand.of(Path.of(data == null ? DataDirectoryLocator.find() : data));
        // The dispatcher needs the other commands to complete those that a message suggests.
        List<ConsoleCommand<?>> commands =
                new ArrayList<>(Capabilities.commands().commands());
        commands.replaceAll(command -> command.words().equals(restart.words()) ? restart : command);
        System.exit(new CommandDispatcher(commands)
                .run(
                        new CommandLineInvocation("trestle", words),
                        new LocalTerminal(Programs.utf8(FileDescriptor.out), Programs.utf8(FileDescriptor.err))));
    }
}
