package org.trestle.operations.drain;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.operations.drain.RestartSlotRequest.Outcome;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code node restart-slot} commands, with which the members take turns to restart. */
public final class RestartSlotCommands implements Subsystem {
    private static final String STOP = "--stop";
    private static final String WAIT = "--wait";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** {@code TimeoutStopSec} in {@code trestle.service} must cover this time and a drain. */
    private static final Duration DEFAULT_WAIT = Duration.ofMinutes(15);

    private record Report(@Nullable String holder) {
        static final OutputFields<Report> FIELDS =
                OutputFields.<Report>of().with("Held by", "holder", OutputSchema.TEXT, Report::holder);
    }

    private final Cluster cluster;
    private final Timers timers;
    private final RestartSlot slot;

    /**
     * Creates the commands.
     *
     * @param recovered whether this member's services run and its store is complete; must not block
     */
    public RestartSlotCommands(Cluster cluster, Timers timers, BooleanSupplier recovered) {
        this.cluster = cluster;
        this.timers = timers;
        this.slot = new RestartSlot(cluster, timers, recovered);
    }

    @Override
    public String name() {
        return "restart slot";
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<RestartSlotCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "node restart-slot status",
                        "",
                        "shows which node holds the restart slot, with which the nodes take turns to restart",
                        Report.FIELDS,
                        (commands, request) -> commands.report()),
                CommandDefinition.change(
                        "node restart-slot take",
                        "[--wait TIME] [--stop]",
                        "waits up to 15 minutes for this node's turn to restart; --stop: the node will stay down",
                        RestartSlotCommands::take),
                CommandDefinition.change(
                        "node restart-slot release",
                        "",
                        "frees the restart slot after a restart that was abandoned",
                        (commands, request) -> commands.release()));
    }

    private Report report() {
        RestartSlot.Holder holder = slot.holder();
        return new Report(holder == null ? null : slot.nameOf(holder));
    }

    private Confirmation take(ConsoleRequest request) throws ConsoleException {
        Duration timeout = request.has(WAIT) ? DrainCommands.time(request.option(WAIT)) : DEFAULT_WAIT;
        RestartSlotRequest waiting =
                new RestartSlotRequest(slot, cluster, timers, !request.has(STOP), timeout, request::progress);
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

    private Confirmation release() throws ConsoleException {
        RestartSlot.Holder holder = slot.holder();
        if (holder != null && !Await.appliedEverywhere(cluster, slot.release(holder, "an operator requested it"))) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the restart slot has just changed, so it was not released; "
                            + "\"trestle node restart-slot status\" shows its holder");
        }
        return Confirmation.of("the restart slot is free");
    }

    @Override
    public void start() {
        slot.watch();
    }

    @Override
    public void close() {
        slot.close();
    }
}
