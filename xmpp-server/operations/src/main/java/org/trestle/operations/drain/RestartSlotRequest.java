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

/**
 * One command's wait for the {@link RestartSlot}. It blocks, and is confined to the command's thread.
 *
 * <p>A stop that cannot be canceled takes the slot over when its holder has made no progress for some time. A restart or reboot waits 90 s, or
 * 5 minutes while the holder's machine is rebooting. A stop waits 30 s, or 90 s while the holder is draining.
 */
final class RestartSlotRequest {
    /** {@code TimeoutStopSec} in the package's units must cover this time and a drain. */
    static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(15);

    /** How long a restart waits for members that are down, draining or broken without holding the slot. */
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
        /** A restart that cannot be canceled. It waits only while another member's restart makes progress. */
        UNCONDITIONAL_RESTART,
        /** The same for a restart of the whole machine. */
        REBOOT,
        /** A stop waits only briefly for a holder that makes no progress, so that a whole cluster can be switched off. */
        STOP;

        boolean canBeRefused() {
            return this == RESTART || this == FORCED_RESTART;
        }
    }

    private final RestartSlot slot;
    private final Cluster cluster;
    private final Timers timers;
    private final DrainingNodes draining;
    private final IncompleteRestarts restarts;
    private final Purpose purpose;
    private final Supplier<Set<String>> workingServices;
    private final @Nullable Duration timeout;
    private final Predicate<String> progress;
    private final long startNanos;
    private long lastServingNanos;
    private long lastHeldNanos;
    private String lastReason = "";
    private @Nullable Set<String> working;

    /**
     * @param workingServices tests this member's services, and returns the names of those that work
     * @param timeout the time that the operator has allowed, or null
     * @param progress shows a line to the operator, and returns false if the operator has disconnected
     */
    RestartSlotRequest(
            RestartSlot slot,
            Cluster cluster,
            Timers timers,
            Purpose purpose,
            Supplier<Set<String>> workingServices,
            @Nullable Duration timeout,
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
        // A standalone node takes the slot for a planned restart, because that has its services verified.
        if (cluster.status().peers().size() <= 1 && !(purpose.canBeRefused() && cluster.serving())) {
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
            if (purpose.canBeRefused() || !slot.isStalled(holder, purpose == Purpose.STOP)) {
                return waitBecause(slot.nameOf(holder) + (holder.returns() ? " is restarting" : " is stopping"));
            }
            // Taking the slot over keeps the other waiting members from stopping at the same moment.
            report("taking the restart slot from " + slot.nameOf(holder) + ", whose restart makes no progress");
            return take(holder, working);
        }
        if (purpose.canBeRefused() ? waitsForMembers() : waitsForVerification()) {
            return Outcome.WAITING;
        }
        if (!lastReason.isEmpty()) {
            report("the restart slot is free"); // A command that was interrupted meanwhile must not take it.
        }
        return take(holder, working);
    }

    private boolean waitsForMembers() throws ConsoleException {
        NodeStopCheck check = new NodeStopCheck(cluster.status(), draining);
        String objection = check.objection();
        if (objection != null && !check.areOthersAvailable()) {
            if (hasElapsed(lastHeldNanos, MEMBER_TIMEOUT)) {
                throw refusal(objection, WAIT_REMEDY);
            }
            waitBecause(objection);
            return true;
        }
        // A member whose own restart is incomplete may always restart, because that is how it gets the correction.
        List<String> incomplete = restarts.descriptions();
        if (purpose == Purpose.FORCED_RESTART || incomplete.isEmpty() || restarts.own() != null) {
            return false;
        }
        if (timeout != null) {
            lastHeldNanos = timers.nanos();
        } else if (hasElapsed(lastHeldNanos, MEMBER_TIMEOUT)) {
            throw refusal(incomplete.get(0), REPAIR_REMEDY);
        }
        waitBecause(incomplete.get(0), REPAIR_REMEDY);
        return true;
    }

    /** A member releases the slot before all of its services have started. */
    private boolean waitsForVerification() throws ConsoleException {
        if (purpose == Purpose.STOP
                || slot.isHeldByThisProcess()
                || hasElapsed(lastHeldNanos, RestartMonitor.SHORT_STALL_TIMEOUT)) {
            return false;
        }
        for (IncompleteRestarts.Pending pending : restarts.pending()) {
            if (pending.isBeingVerified() && !pending.member().id().equals(cluster.self())) {
                waitBecause(pending.description());
                return true;
            }
        }
        return false;
    }

    private Outcome take(RestartSlot.@Nullable Holder holder, Set<String> services) throws ConsoleException {
        boolean taken =
                Await.withoutTimeout(slot.take(holder, purpose != Purpose.STOP, purpose == Purpose.REBOOT, services)
                        .exceptionally(unavailable -> false));
        return taken ? Outcome.TAKEN : waitBecause("the cluster has not accepted this node's request");
    }

    private Outcome waitBecause(String reason) throws ConsoleException {
        return waitBecause(reason, WAIT_REMEDY);
    }

    private Outcome waitBecause(String reason, String remedy) throws ConsoleException {
        if (hasElapsed(startNanos, timeout == null ? DEFAULT_TIMEOUT : timeout)) {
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
