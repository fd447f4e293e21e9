package org.trestle.node;

import ch.qos.logback.classic.Level;
import java.io.FileDescriptor;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.operations.cluster.ClusterConfig;
import org.trestle.operations.diagnostics.doctor.DoctorReport;
import org.trestle.operations.diagnostics.doctor.StartupDiagnosis;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.ReloadStateFile;
import org.trestle.runtime.shell.CommandLineClient;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.DataDirectoryLocator;
import org.trestle.runtime.shell.NodeProcessProbe;
import org.trestle.runtime.shell.NodeStartCommandHint;
import org.trestle.runtime.shell.ResponsivenessProbe;

/**
 * The entry point of {@code trestle doctor}. It queries the node if it is running, and otherwise diagnoses why it is
 * not.
 */
public final class DoctorMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private static final String JSON = "--json";
    private static final String STRICT = "--strict";
    private static final String SYNOPSIS = "trestle doctor [--config FILE] [--node DIR] [--strict] [--json]";
    private static final String USAGE =
            SYNOPSIS + "\n  checks that users, call bridges and media can connect, and names causes and "
                    + "remedies; also works without a running node\n"
                    + "  --strict  exits with 2 instead of 0 if a check is not verified\n";

    private DoctorMain() {}

    public static void main(String[] args) throws IOException {
        if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
            root.setLevel(Level.OFF); // Logging is off, so that the output begins with the diagnosis.
        }
        System.exit(run(List.of(args), Programs.utf8(FileDescriptor.out)));
    }

    static int run(List<String> args, PrintStream out) throws IOException {
        if (args.contains("--help") || args.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        List<String> others = new ArrayList<>(args);
        boolean json = others.remove(JSON);
        boolean strict = others.remove(STRICT);
        Programs.Arguments arguments;
        try {
            arguments = Programs.Arguments.of(others, SYNOPSIS);
        } catch (ConfigurationException failure) {
            return print(json, out, () -> {
                throw new ConsoleException(String.valueOf(failure.getMessage()).replace("\n", "; usage: "));
            });
        }
        List<DiagnosticFinding> findings;
        try {
            boolean isPackaged = arguments.config() == null
                    && arguments.data() == null
                    && Files.isReadable(NodeStartCommandHint.PACKAGED);
            NodeOptions options =
                    NodeOptions.load(isPackaged ? NodeStartCommandHint.PACKAGED : arguments.config(), arguments.data());
            // The service keeps its directory until it restarts, whatever its file says by now.
            Path located = Path.of(DataDirectoryLocator.find());
            Path data = isPackaged && CommandLineClient.isRunning(located)
                    ? located
                    : options.node().data();
            if (!ResponsivenessProbe.responds(data)) {
                findings = List.of(StartupDiagnosis.unresponsive(data));
            } else if (Files.isWritable(data)
                    && NodeProcessProbe.isLocked(data)
                    && !NodeProcessProbe.hasConsole(data)) {
                findings = StartupDiagnosis.withoutConsole(data);
            } else if (CommandLineClient.isRunning(data)) {
                List<String> typed = new ArrayList<>(List.of("--node", data.toString(), "doctor"));
                if (json) {
                    typed.add(JSON);
                }
                if (strict) {
                    typed.add(STRICT);
                }
                return CommandLineClient.type("xmpp", typed);
            } else {
                findings = new ArrayList<>(ReloadStateFile.findings(Stream.ofNullable(arguments.config())));
                findings.addAll(StartupDiagnosis.findings(
                        options.node(),
                        (config, settings) ->
                                options.cluster().settings(config).placement().witness()
                                        ? ClusterConfig.ports(config.listen())
                                        : NodeRuntime.ports(config, settings),
                        isPackaged ? NodeStartCommandHint.packaged() : commandLine("run", arguments),
                        commandLine("doctor", arguments)));
            }
        } catch (ConfigurationException failure) {
            findings = List.of(StartupDiagnosis.invalidConfiguration(String.valueOf(failure.getMessage())));
        }
        DoctorReport verdict = new DoctorReport(findings, strict);
        return print(json, out, () -> verdict);
    }

    /** Supplies the diagnostic report, or throws an exception that says why the report cannot be produced. */
    @FunctionalInterface
    private interface VerdictSupplier {
        DoctorReport get() throws ConsoleException;
    }

    private static int print(boolean json, PrintStream out, VerdictSupplier supplier) throws IOException {
        List<String> typed = json ? List.of("doctor", JSON) : List.of("doctor");
        return new CommandDispatcher(List.of(
                        ConsoleCommand.readOnly("doctor", "", "", DoctorReport.FIELDS, request -> supplier.get())))
                .run(new CommandLineInvocation("trestle", typed), new Help.OutputOnlyTerminal(out));
    }

    /** Returns the command line that runs {@code subcommand} for the same node. */
    private static String commandLine(String subcommand, Programs.Arguments node) {
        return "trestle " + subcommand + (node.config() == null ? "" : " --config " + node.config())
                + (node.data() == null ? "" : " --node " + node.data());
    }
}
