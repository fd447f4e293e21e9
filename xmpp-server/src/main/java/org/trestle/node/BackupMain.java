package org.trestle.node;

import ch.qos.logback.classic.Level;
import java.io.FileDescriptor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.operations.backup.BackupCommands;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.LocalTerminal;

/**
 * The entry point of {@code trestle backup check}, which inspects a backup without a node, with the invoking user's
 * permissions.
 */
public final class BackupMain {
    static {
        // Set a neutral locale before any library loads, because libraries format numbers in file names with the
        // default locale.
        Locale.setDefault(Locale.ROOT);
    }

    private BackupMain() {}

    /** Runs the command; {@code typed} holds the arguments after {@code backup}. */
    public static void main(String[] typed) throws IOException {
        if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
            root.setLevel(Level.OFF); // Suppress log output, so that only the command's result is printed.
        }
        List<String> arguments = new ArrayList<>(List.of(typed));
        arguments.add(0, "backup");
        arguments.removeIf(word -> word.startsWith("--node="));
        // Every console command accepts --node. This command needs no node, so it ignores the option.
        int node = arguments.indexOf("--node");
        if (node >= 0) {
            arguments.subList(node, Math.min(node + 2, arguments.size())).clear();
        }
        System.exit(new CommandDispatcher(List.of(BackupCommands.check()))
                .run(
                        new CommandLineInvocation("trestle", arguments),
                        new LocalTerminal(Programs.utf8(FileDescriptor.out), Programs.utf8(FileDescriptor.err))));
    }
}
