package org.trestle.operations.clock;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterTime;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.replica.FutureDateRepair;

/** The {@code xmpp clock} commands. */
public final class ClockCommands {
    private record MemberClock(String name, @Nullable Duration offset) {
        @Override
        public String toString() {
            if (offset == null) {
                return name + ": no answer";
            }
            return name + ": " + (offset.abs().toSeconds() == 0 ? "agrees with" : ClockAlarms.describe(offset))
                    + " the majority";
        }
    }

    private record Report(
            ClusterTime.Status status,
            List<MemberClock> clocks,
            @Nullable Instant futureDate,
            boolean repairing) {}

    private static final OutputFields<MemberClock> CLOCK =
            OutputFields.of(fields -> fields.with("node", OutputSchema.TEXT, MemberClock::name)
                    .optional(
                            "aheadSeconds",
                            OutputSchema.NUMBER,
                            clock -> clock.offset == null ? null : clock.offset.toSeconds()));

    private static final OutputFields<Report> REPORT = OutputFields.of(fields -> fields.with(
                    "Cluster time", "time", OutputSchema.TEXT, report -> seconds(report.status.time()))
            .with(
                    "Confirmed up to",
                    "confirmed",
                    OutputSchema.TEXT,
                    report -> seconds(report.status.time().minus(report.status.unconfirmed())))
            .with(
                    "Majority of clocks",
                    "majority",
                    OutputSchema.TEXT,
                    report -> seconds(report.status.time().plus(report.status.ignoredJump())))
            .with("Clocks", "clocks", OutputSchema.column(CLOCK), Report::clocks)
            .optional(
                    "Future archive date",
                    "futureArchiveDate",
                    OutputSchema.TEXT,
                    report -> report.futureDate == null ? null : seconds(report.futureDate))
            .optional("Repair of dates", "repair", OutputSchema.TEXT, report -> report.repairing ? "running" : null));

    private final Cluster cluster;
    private final ClusterTime time;
    private final FutureDateRepair repair;

    public ClockCommands(Cluster cluster, ClusterTime time, FutureDateRepair repair) {
        this.cluster = cluster;
        this.time = time;
        this.repair = repair;
    }

    public static List<CommandDefinition<ClockCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp clock status",
                        "",
                        "shows the cluster time, and compares the members' clocks",
                        REPORT,
                        (commands, request) -> commands.status()),
                CommandDefinition.change(
                        "xmpp clock confirm",
                        "",
                        "accepts the time of the members' clocks after a jump; what has expired by then is deleted",
                        (commands, request) -> commands.confirm()),
                CommandDefinition.change(
                        "xmpp clock repair",
                        "",
                        "gives the present date to archived messages that have a date in the future",
                        (commands, request) -> commands.repair()));
    }

    private Report status() throws ConsoleException {
        ClusterTime.Status status = Await.done(time.compare(), Await.CHANGE_TIMEOUT);
        List<MemberClock> clocks = cluster.status().peers().stream()
                .map(peer -> new MemberClock(peer.name(), status.offsets().get(peer.id())))
                .toList();
        return new Report(status, clocks, repair.futureDate(), repair.isRunning());
    }

    private Confirmation confirm() throws ConsoleException {
        return Confirmation.of("the cluster time is "
                + seconds(Await.done(time.confirm(), Await.CHANGE_TIMEOUT).time()) + ", and is confirmed");
    }

    private Confirmation repair() throws ConsoleException {
        if (Await.done(time.compare(), Await.CHANGE_TIMEOUT).needsAttention()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "nothing was changed, because the time has jumped. Correct the clocks, or run \"xmpp clock confirm\" if they are right");
        }
        if (repair.futureDate() == null) {
            return Confirmation.of(
                    repair.isRunning()
                            ? "the dates are being repaired already"
                            : "no archived message has a date in the future");
        }
        Await.appliedEverywhere(cluster, repair.start());
        return Confirmation.of(
                "new messages get the present date again. Earlier ones are being corrected, until \"xmpp clock status\" shows no repair");
    }

    private static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }
}
