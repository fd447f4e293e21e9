package org.trestle.operations.drain;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code node} commands, which drain this node before it is stopped. */
public final class DrainCommands implements Subsystem {
    private static final String FORCE = "--force";
    private static final String WAIT = "--wait";
    private static final Duration MAX_WAIT = Duration.ofDays(7);

    private final NodeDrain drain;

    public DrainCommands(NodeDrain drain) {
        this.drain = drain;
    }

    @Override
    public String name() {
        return "node";
    }

    public static List<CommandDefinition<DrainCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "node status",
                        "",
                        "shows this node's sessions, call bridges and relayed calls, and whether it is draining",
                        NodeDrainReport.FIELDS,
                        (commands, request) -> commands.drain.report()),
                CommandDefinition.changingValue(
                        DrainCommands::isDrainRequested,
                        CommandDefinition.change(
                                "node drain",
                                "[<on|off>] [--wait [TIME]] [--force]",
                                "drains this node before a shutdown: moves leadership, clients, call bridges and new "
                                        + "calls to other nodes; --wait: waits until it is empty; --force: also cuts off a call bridge that reaches no other node",
                                NodeDrainReport.FIELDS,
                                DrainCommands::drain)),
                CommandDefinition.changingValue(
                        DrainCommands::isDrainRequested,
                        CommandDefinition.change(
                                "node undrain",
                                "",
                                "ends a drain; the node accepts clients, call bridges and calls again",
                                NodeDrainReport.FIELDS,
                                (commands, request) -> commands.undrain())));
    }

    private NodeDrainReport drain(ConsoleRequest request) throws ConsoleException {
        String word = request.argumentOrNull(0);
        boolean on = !"off".equalsIgnoreCase(word);
        if (on && word != null && !word.equalsIgnoreCase("on")) {
            throw new ConsoleException("expected on or off, not \"" + word
                    + "\"; nothing was changed. To drain another node, run the command on that node");
        }
        Duration timeout = request.has(WAIT) ? time(request.option(WAIT)) : Duration.ZERO;
        if (!on) {
            if (request.has(WAIT) || request.has(FORCE)) {
                throw new ConsoleException(
                        WAIT + " and " + FORCE + " apply only when starting a drain; nothing was changed");
            }
            return undrain();
        }
        drain.start(request.has(FORCE), timeout);
        return request.has(WAIT) ? awaitEmpty(request, timeout) : drain.report();
    }

    private boolean isDrainRequested() {
        return drain.isRequested();
    }

    private NodeDrainReport undrain() throws ConsoleException {
        drain.end();
        return drain.report();
    }

    public static Duration time(@Nullable String text) throws ConsoleException {
        if (text == null || text.isEmpty()) {
            return MAX_WAIT;
        }
        return TimeArgument.parseDuration(text, "s", MAX_WAIT);
    }

    /** Waits until the drain has finished, and reports its progress. */
    private NodeDrainReport awaitEmpty(ConsoleRequest request, Duration timeout) throws ConsoleException {
        long start = System.nanoTime();
        String lastReported = "";
        NodeDrainReport now = drain.report();
        while (!now.isFinished()) {
            if (System.nanoTime() - start >= timeout.toNanos()) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        now.node() + " is not empty after " + timeout.toSeconds() + " s (" + now.summary()
                                + "). The drain continues; \"node status\" shows its progress");
            }
            if (!now.summary().equals(lastReported) && !request.progress(now.summary())) {
                return now;
            }
            lastReported = now.summary();
            Await.withoutTimeout(drain.pause());
            now = drain.report();
        }
        String failure = now.failure();
        if (failure != null) {
            throw new ConsoleException(ErrorCategory.CONFLICT, failure);
        }
        return now;
    }

    @Override
    public void start() {
        drain.watchServingState();
    }

    @Override
    public void close() {
        drain.close();
    }
}
