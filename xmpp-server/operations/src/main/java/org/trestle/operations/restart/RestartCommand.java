package org.trestle.operations.restart;

import java.io.IOException;
import java.nio.file.Path;
import org.trestle.cluster.node.UpgradeCheck;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code trestle node restart}. It outlives the node's process, so it runs in a process of its own. */
public final class RestartCommand {
    static final String WAIT = "--wait";
    static final String DRAIN = "--drain";
    static final String COMMAND = "--command";
    static final String FORCE = "--force";

    private static final String WORDS = "node restart";
    private static final String USAGE = "[--wait TIME] [--drain TIME] [--command COMMAND] [--force]";
    private static final String SUMMARY = "in a shell on the node's host: checks the configuration, waits for this "
            + "node's turn, drains it for up to a minute, restarts it and verifies its services; --command: restarts "
            + "a node that is no systemd service; --force: despite a failed check or an incomplete restart";

    private RestartCommand() {}

    /** Returns the command as a node has it: help lists it, but SSH and HTTPS cannot run it. */
    public static <T> CommandDefinition<T, Confirmation> definition() {
        return CommandDefinition.change(WORDS, USAGE, SUMMARY, (any, request) -> {
            throw new ConsoleException(
                    "a node cannot restart itself; run \"trestle node restart\" as root in a shell on its host");
        });
    }

    /** Returns the command that restarts the node in this data directory. */
    public static ConsoleCommand<Confirmation> of(Path data) {
        return ConsoleCommand.change(WORDS, USAGE, SUMMARY, request -> {
            NodeRestart restart = new NodeRestart(LocalNode.find(data, request), request);
            try {
                UpgradeCheck.requireSupportedCluster(data);
            } catch (IOException refused) {
                throw new ConsoleException("the node was not restarted: " + refused.getMessage());
            }
            Programs.onStop(restart::cancel);
            return restart.run();
        });
    }
}
