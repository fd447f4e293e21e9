package org.trestle.node;

import ch.qos.logback.classic.Level;
import java.io.FileDescriptor;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.crypto.HostTrustStore;
import org.trestle.feature.reachability.probe.OutsideProbeCommand;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.shell.CommandLineInvocation;

/** The entry point of {@code trestle probe outside}, which runs on a machine that has no node. */
public final class ProbeMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private ProbeMain() {}

    /** @param args the words after {@code probe} */
    public static void main(String[] args) throws IOException {
        if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
            root.setLevel(Level.OFF); // Suppress log output, so that the output begins with the probe's result.
        }
        HostTrustStore.install();
        System.exit(run(List.of(args), Programs.utf8(FileDescriptor.out)));
    }

    static int run(List<String> args, PrintStream out) throws IOException {
        List<String> typed = new ArrayList<>(List.of("probe"));
        typed.addAll(args);
        // Register all console commands, although only the probe can run here. The probe's advice suggests other
        // commands, and the dispatcher must know them in order to add the prefix "trestle".
        List<ConsoleCommand<?>> commands =
                new ArrayList<>(Capabilities.commands().commands());
        ConsoleCommand<?> probe = OutsideProbeCommand.command();
        commands.replaceAll(command -> command.words().equals(probe.words()) ? probe : command);
        return new CommandDispatcher(commands)
                .run(new CommandLineInvocation("trestle", typed), new Help.OutputOnlyTerminal(out));
    }
}
