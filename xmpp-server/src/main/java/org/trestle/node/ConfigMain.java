package org.trestle.node;

import ch.qos.logback.classic.Level;
import java.io.FileDescriptor;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.NodeStartCommandHint;

/** The entry point of {@code trestle config check}, which checks a node's configuration without starting anything. */
public final class ConfigMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final String JSON = "--json";
    private static final String ALSO = ". Also, ";
    private static final String SYNOPSIS = "trestle config check [--config FILE] [--node DIR] [--json]";
    private static final String USAGE = SYNOPSIS + """

              checks a node's options, and the files and addresses that they name, without starting anything;
              run it as the node's user. The default FILE is /etc/trestle/trestle.conf
            """;

    private ConfigMain() {}

    /** Runs the command; {@code typed} holds the arguments after {@code config}. */
    public static void main(String[] typed) throws IOException {
        if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
            root.setLevel(Level.OFF); // Suppress log output, so that only the command's result is printed.
        }
        System.exit(run(List.of(typed), Programs.utf8(FileDescriptor.out)));
    }

    static int run(List<String> typed, PrintStream out) throws IOException {
        if (typed.contains("--help") || typed.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        List<String> words = new ArrayList<>(typed);
        List<String> command = words.remove(JSON) ? List.of("config", JSON) : List.of("config");
        return new CommandDispatcher(List.of(
                        ConsoleCommand.readOnly("config", "", "", Confirmation.FIELDS, request -> check(words))))
                .run(new CommandLineInvocation("trestle", command), new Help.OutputOnlyTerminal(out));
    }

    private static Confirmation check(List<String> words) throws ConsoleException {
        if (words.indexOf("check") != 0) {
            throw new ConsoleException("usage: " + SYNOPSIS);
        }
        try {
            Programs.Arguments arguments = Programs.Arguments.of(words.subList(1, words.size()), "usage: " + SYNOPSIS);
            Path file = Objects.requireNonNullElse(arguments.config(), NodeStartCommandHint.PACKAGED);
            ConfigFile.Reading<NodeOptions> reading = NodeOptions.loadDespiteMistakes(file, arguments.data());
            ConfigurationCheck.Result result = reading.value() == null
                    ? new ConfigurationCheck.Result(List.of(), List.of())
                    : ConfigurationCheck.run(reading.value());
            List<String> problems = new ArrayList<>(reading.mistakes());
            if (!result.problems().isEmpty()) {
                problems.add(file + ": " + String.join(ALSO, result.problems()));
            }
            if (!problems.isEmpty()) {
                throw new ConfigurationException(String.join(ALSO, problems));
            }
            return Confirmation.of(file + " is valid on this host for the user " + System.getProperty("user.name")
                    + "; other programs' ports and outside services were not checked"
                    + result.warnings().stream()
                            .map(warning -> ". WARNING: " + warning)
                            .collect(Collectors.joining()));
        } catch (ConfigurationException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()).replace("\n", "; "), invalid);
        }
    }
}
