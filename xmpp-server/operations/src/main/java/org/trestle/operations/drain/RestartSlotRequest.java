package org.trestle.operations.drain;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.DrainingNodes;

/** One command's wait for the {@link RestartSlot}. It blocks, and is confined to the command's thread. */
final class RestartSlotRequest {
    /** How long a restart waits for members that are down or draining without holding the slot. */
    static final Duration MEMBER_TIMEOUT = Duration.ofMinutes(2);

    /** A shorter loss of the quorum may be an election, which must not let all waiting members stop at once. */
    static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(10);

    private static final String WAIT_REMEDY = "try again when \"xmpp cluster status\" shows all nodes up";
    private static final String REPAIR_REMEDY =
            "repair that node first, or accept its state with \"trestle node restart-slot release\"";

    enum Outcome {
        WAITING,
        TAKEN,
        /** This node is alone or has no quorum, so waiting would protect nobody. */
        NOT_NEEDED
    }

    enum Purpose {
        RESTART,
        /** A restart that does not wait for {@link IncompleteRestarts}. */
        FORCED_RESTART,
        /** A stop waits only for the slot, so that a whole cluster can be switched off. */
        STOP
    }

    private final RestartSlot slot;
    private final Cluster cluster;
    private final Timers timers;
    private final DrainingNodes draining;
    private final IncompleteRestarts restarts;
    private final Purpose purpose;
    private final Supplier<Set<String>> workingServices;
    private final Duration timeout;
    private final Predicate<String> progress;
    private final long startNanos;
    private long lastServingNanos;
    private long lastHeldNanos;
    private String lastReason = "";
    private @Nullable Set<String> working;

    /**
     * @param workingServices tests this member's services, and returns the names of those that work
     * @param progress shows a line to the operator, and returns false if the operator has disconnected
     */
    RestartSlotRequest(
            RestartSlot slot,
            Cluster cluster,
            Timers timers,
            Purpose purpose,
            Supplier<Set<String>> workingServices,
            Duration timeout,
            Predicate<String> progress) {
        this.slot = slot;
        this.cluster = cluster;
        this.timers = timers;
        this.draining = new DrainingNodes(cluster.tables());
        this.restarts = new IncompleteRestarts(cluster);
        this.purpose = purpose;
        this.workingServices = workingServices;
        this.timeout = timeout;
        this.progress = progress;
        this.startNanos = timers.nanos();
        this.lastServingNanos = startNanos;
        this.lastHeldNanos = startNanos;
    }

    /** Tries once to take the slot. Throws when a timeout has expired. */
    Outcome attempt() throws ConsoleException {
        if (cluster.status().peers().size() <= 1) {
            return Outcome.NOT_NEEDED;
        }
        if (!cluster.serving()) {
            return hasElapsed(lastServingNanos, QUORUM_TIMEOUT)
                    ? Outcome.NOT_NEEDED
                    : waitBecause("this node has no quorum");
        }
        if (working == null) {
            working = workingServices.get();
        }
        lastServingNanos = timers.nanos();
        RestartSlot.Holder holder = slot.holder();
        if (holder != null && !slot.isSelf(holder)) {
            lastHeldNanos = timers.nanos();
            return waitBecause(slot.nameOf(holder) + (holder.returns() ? " is restarting" : " is stopping"));
        }
        boolean returns = purpose != Purpose.STOP;
        NodeStopCheck check = new NodeStopCheck(cluster.status(), draining);
        String objection = check.objection();
        if (returns && objection != null && !check.areOthersAvailable()) {
            if (hasElapsed(lastHeldNanos, MEMBER_TIMEOUT)) {
                throw refusal(objection, WAIT_REMEDY);
            }
            return waitBecause(objection);
        }
        // A member whose own restart is incomplete may always restart, because that is how it gets the correction.
        List<String> incomplete = restarts.descriptions();
        if (purpose == Purpose.RESTART && !incomplete.isEmpty() && restarts.own() == null) {
            lastHeldNanos = timers.nanos();
            return waitBecause(incomplete.get(0), REPAIR_REMEDY);
        }
        if (!lastReason.isEmpty()) {
            report("the restart slot is free"); // A command that was interrupted meanwhile must not take it.
        }
        boolean taken = Await.withoutTimeout(slot.take(holder, returns, working).exceptionally(unavailable -> false));
        return taken ? Outcome.TAKEN : waitBecause("the cluster has not accepted this node's request");
    }

    private Outcome waitBecause(String reason) throws ConsoleException {
        return waitBecause(reason, WAIT_REMEDY);
    }

    private Outcome waitBecause(String reason, String remedy) throws ConsoleException {
        if (hasElapsed(startNanos, timeout)) {
            throw refusal(reason, remedy);
        }
        if (!reason.equals(lastReason)) {
            lastReason = reason;
            report("waiting for the restart slot: " + reason);
        }
        return Outcome.WAITING;
    }

    private void report(String line) throws ConsoleException {
        if (!progress.test(line)) {
            throw refusal("the command was interrupted", WAIT_REMEDY);
        }
    }

    private boolean hasElapsed(long sinceNanos, Duration duration) {
        return timers.nanos() - sinceNanos >= duration.toNanos();
    }

    private static ConsoleException refusal(String reason, String remedy) {
        return new ConsoleException(
                ErrorCategory.BUSY, "this node did not get the restart slot: " + reason + "; " + remedy);
    }
}
