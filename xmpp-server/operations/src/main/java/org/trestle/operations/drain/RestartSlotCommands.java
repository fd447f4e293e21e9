package org.trestle.operations.drain;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.drain.RestartSlotRequest.Outcome;
import org.trestle.operations.drain.RestartSlotRequest.Purpose;
import org.trestle.operations.restart.RestartCommand;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code node restart-slot} commands, with which the members take turns to restart. */
public final class RestartSlotCommands implements Subsystem {
    private static final String STOP = "--stop";
    private static final String FORCE = "--force";
    private static final String UNCONDITIONAL = "--unconditional";
    private static final String REBOOT = "--reboot";
    private static final String WAIT = "--wait";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private record Report(
            @Nullable String holder, List<String> incomplete, boolean incompleteHere, List<Alarm> blocked) {
        static final OutputFields<Report> FIELDS =
                OutputFields.of(fields -> fields.with("Held by", "holder", OutputSchema.TEXT, Report::holder)
                        .optional(
                                "Incomplete",
                                "incomplete",
                                OutputSchema.TEXT,
                                report -> report.incomplete().isEmpty() ? null : String.join("; ", report.incomplete()))
                        .optional("incompleteHere", OutputSchema.FLAG, report -> report.incompleteHere() ? true : null)
                        .optional(
                                "blocked",
                                OutputSchema.TEXT,
                                report -> report.blocked().isEmpty()
                                        ? null
                                        : report.blocked().get(0).description() + "; "
                                                + report.blocked().get(0).remedy()));
    }

    /** Throws if the node could not start again, or must not stop. May block. */
    @FunctionalInterface
    public interface StartCheck {
        void require() throws ConsoleException;
    }

    private final RestartMonitor monitor;
    private final StartCheck startCheck;
    private final Cluster cluster;
    private final Timers timers;
    private final RestartSlot slot;
    private final IncompleteRestarts restarts;
    private final RestartVerifier verifier;
    private final ExecutorService checks = BoundedExecutors.create("restart-check", 1, 1);

    /**
     * Creates the commands.
     *
     * @param recovered whether this member's replicas and its store are complete; must not block
     * @param subsystems supplies the subsystems whose services a restart must not lose
     */
    public RestartSlotCommands(
            Cluster cluster,
            Timers timers,
            RestartMonitor monitor,
            StartCheck startCheck,
            BooleanSupplier recovered,
            Supplier<List<Subsystem>> subsystems) {
        this.monitor = monitor;
        this.startCheck = startCheck;
        this.cluster = cluster;
        this.timers = timers;
        this.slot = new RestartSlot(cluster, timers, monitor, recovered);
        this.restarts = new IncompleteRestarts(cluster);
        this.verifier = new RestartVerifier(
                cluster,
                timers,
                slot,
                () -> subsystems.get().stream()
                        .flatMap(each -> each.services().stream())
                        .toList(),
                checks);
    }

    @Override
    public String name() {
        return "restart slot";
    }

    public static List<CommandDefinition<RestartSlotCommands, ?>> definitions() {
        return List.of(
                RestartCommand.definition(),
                CommandDefinition.readOnly(
                        "node restart-slot status",
                        "",
                        "shows which node holds the restart slot, with which the nodes take turns, and which restarts are incomplete",
                        Report.FIELDS,
                        (commands, request) -> commands.report()),
                CommandDefinition.change(
                        "node restart-slot take",
                        "[--wait TIME] [--force] [--unconditional] [--reboot] [--stop]",
                        "checks the configuration, and waits up to 15 minutes for this node's turn to restart; --force: despite a failed check or an incomplete restart; the last three options announce a restart, reboot or stop that cannot be canceled",
                        RestartSlotCommands::take),
                CommandDefinition.change(
                        "node restart-slot release",
                        "",
                        "frees the restart slot after a restart that was abandoned, and accepts incomplete restarts",
                        (commands, request) -> commands.release()));
    }

    private Report report() {
        RestartSlot.Holder holder = slot.holder();
        return new Report(
                holder == null ? null : slot.nameOf(holder),
                restarts.descriptions(),
                restarts.own() != null,
                monitor.now());
    }

    private Confirmation take(ConsoleRequest request) throws ConsoleException {
        Duration timeout = request.has(WAIT) ? DrainCommands.time(request.option(WAIT)) : null;
        if (purpose(request) == Purpose.RESTART) {
            startCheck.require();
        }
        RestartSlotRequest waiting = new RestartSlotRequest(
                slot, cluster, timers, purpose(request), verifier::workingServices, timeout, request::progress);
        Outcome outcome = waiting.attempt();
        while (outcome == Outcome.WAITING) {
            CompletableFuture<Void> pause = new CompletableFuture<>();
            timers.after(POLL_INTERVAL, () -> pause.complete(null));
            Await.withoutTimeout(pause);
            outcome = waiting.attempt();
        }
        return Confirmation.of(
                outcome == Outcome.TAKEN
                        ? "this node holds the restart slot for up to " + RestartSlot.MAX_HOLD_TIME.toMinutes()
                                + " minutes"
                        : "this node needs no restart slot, because it is alone or has no quorum");
    }

    private static Purpose purpose(ConsoleRequest request) {
        if (request.has(STOP)) {
            return Purpose.STOP;
        }
        if (request.has(REBOOT)) {
            return Purpose.REBOOT;
        }
        if (request.has(UNCONDITIONAL)) {
            return Purpose.UNCONDITIONAL_RESTART;
        }
        return request.has(FORCE) ? Purpose.FORCED_RESTART : Purpose.RESTART;
    }

    private Confirmation release() throws ConsoleException {
        List<IncompleteRestarts.Restart> incomplete = restarts.all();
        if (!incomplete.isEmpty()) {
            awaitRelease(restarts.delete(incomplete));
        }
        RestartSlot.Holder holder = slot.holder();
        if (holder != null) {
            awaitRelease(slot.release(holder, "an operator requested it"));
        }
        return Confirmation.of("the restart slot is free");
    }

    private void awaitRelease(CompletionStage<Boolean> release) throws ConsoleException {
        if (!Await.appliedEverywhere(cluster, release)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the restart slot has just changed, so it was not released; "
                            + "\"trestle node restart-slot status\" shows its holder");
        }
    }

    @Override
    public void start() {
        slot.watch();
        verifier.start();
    }

    @Override
    public void close() {
        slot.close();
        verifier.close();
        checks.shutdownNow();
    }
}
