package org.trestle.operations.restart;

import static org.trestle.operations.restart.RestartCommand.DRAIN;
import static org.trestle.operations.restart.RestartCommand.FORCE;
import static org.trestle.operations.restart.RestartCommand.WAIT;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;

/** The steps of one {@code trestle node restart}. Only {@link #cancel} may be called by another thread. */
final class NodeRestart {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(1);

    /** A node with a long log needs this time to start, and again to catch up. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

    private static final Duration MAX_OPTION_TIME = Duration.ofDays(7);
    private static final String TAKE = "node restart-slot take";
    private static final String SLOT_STATUS = "node restart-slot status";

    private static final String DRAIN_CONTINUES = ". The drain continues";

    /** What {@code xmpp cluster status} says about the node. */
    private record Member(Map<?, ?> fields, boolean alone, boolean serves) {
        String name() {
            return String.valueOf(fields.get("name"));
        }

        boolean is(String flag) {
            return Boolean.TRUE.equals(fields.get(flag));
        }
    }

    /** Returns why a step has not finished, or null if it has. */
    @FunctionalInterface
    private interface Obstacle {
        @Nullable
        String get() throws ConsoleException;
    }

    private final RestartTarget node;
    private final ConsoleRequest request;
    private final BridgeReturnCheck bridges;

    /** The commands that return the node to service if it does not restart after all. */
    private final AtomicReference<List<String>> undo = new AtomicReference<>(List.of());

    private volatile boolean canceled;

    NodeRestart(RestartTarget node, ConsoleRequest request) {
        this.node = node;
        this.request = request;
        this.bridges = new BridgeReturnCheck(node, request);
    }

    Confirmation run() throws ConsoleException {
        String take = TAKE
                + (request.has(FORCE) ? " " + FORCE : "")
                + (request.has(WAIT) ? " " + WAIT + " " + time(WAIT, "") : "");
        String drainTime = time(DRAIN, "60s");
        Member before = member();
        requireSupportedRelease(before);
        request.progress("checking the configuration");
        long endedCalls;
        try {
            prepare(before, take, drainTime);
            endedCalls = relayedCalls(before);
            if (endedCalls > 0) {
                request.progress("WARNING: the restart ends " + Plurals.count(endedCalls, "relayed call"));
            }
            restart(before);
        } catch (ConsoleException failure) {
            cancel();
            throw failure;
        }
        return Confirmation.of(verify(before)
                + (endedCalls > 0 ? ". The restart has ended " + Plurals.count(endedCalls, "relayed call") : ""));
    }

    /** Such a member may not check the upgrade before it stops, and the installed release would then refuse to start. */
    private static void requireSupportedRelease(Member member) throws ConsoleException {
        String version = String.valueOf(member.fields().get("version"));
        if (!member.alone() && version.matches("1\\.[0-5]\\..*")) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    member.name() + " was not restarted, because it runs version " + version
                            + ", and a rolling upgrade needs " + Cluster.PREVIOUS_RELEASE
                            + ". Upgrade every node to that release first, or stop all nodes, and start them with this one");
        }
    }

    /** A node that cannot count its calls may be the one that most needs a restart, so that is no obstacle. */
    private long relayedCalls(Member member) {
        try {
            return !member.is("witness") && node.query("node status").get("allocations") instanceof Number count
                    ? count.longValue()
                    : 0;
        } catch (ConsoleException unknown) {
            request.progress(
                    "WARNING: the restart ends any relayed calls, which cannot be counted: " + unknown.getMessage());
            return 0;
        }
    }

    private String time(String option, String fallback) throws ConsoleException {
        String text = Objects.requireNonNullElse(request.option(option), fallback);
        return TimeArgument.parseDuration(text, "s", MAX_OPTION_TIME).toSeconds() + "s";
    }

    private void prepare(Member member, String take, String drainTime) throws ConsoleException {
        Map<String, @Nullable Object> slot = node.query(SLOT_STATUS);
        boolean isRepair = request.has(FORCE) || slot.containsKey("incompleteHere");
        if (slot.containsKey("blocked") && !isRepair && !request.has(WAIT)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, member.name() + " was not restarted, because " + slot.get("blocked"));
        }
        node.execute(take);
        List<String> steps = new ArrayList<>();
        boolean drains = !member.alone() && member.serves() && !member.is("witness");
        if (drains && !member.is("draining")) {
            steps.add("node undrain");
        }
        // A release would also accept the incomplete restart that this one repairs or overrides.
        if (!isRepair) {
            steps.add("node restart-slot release");
        }
        undo.set(steps);
        if (member.serves() && !member.is("witness")) {
            bridges.beforeDrain(member.name());
        }
        if (drains) {
            drain(member, drainTime);
            bridges.afterDrain();
            // Another node may have failed during the drain.
            requireNotCanceled();
            node.execute(take);
        }
    }

    private void drain(Member member, String time) throws ConsoleException {
        request.progress("this node has its turn; draining it");
        long calls = relayedCalls(member);
        if (calls > 0) {
            request.progress("this node has " + Plurals.count(calls, "relayed call")
                    + ", and the restart ends those that remain after " + time
                    + ". To wait longer, interrupt this command, and run \"trestle node restart --drain 1h\"");
        }
        try {
            node.execute("node drain --wait " + time);
        } catch (ConsoleException incomplete) {
            String reason = String.valueOf(incomplete.getMessage());
            int advice = reason.indexOf(DRAIN_CONTINUES); // The restart ends the drain.
            request.progress(
                    "WARNING: the drain is incomplete: " + (advice < 0 ? reason : reason.substring(0, advice)));
        }
    }

    private void restart(Member member) throws ConsoleException {
        requireNotCanceled();
        request.progress("restarting " + member.name());
        List<String> steps = undo.getAndSet(List.of()); // An interruption does not stop the service manager.
        try {
            node.restart();
            require("has not restarted", await(STEP_TIMEOUT, () -> node.hasStopped() ? null : "it still runs"));
        } catch (ConsoleException failure) {
            if (!node.hasStopped()) {
                undo.set(steps);
            }
            throw failure;
        }
    }

    private void requireNotCanceled() throws ConsoleException {
        if (canceled) {
            throw new ConsoleException(ErrorCategory.BUSY, "the restart was interrupted");
        }
    }

    /** Ends the drain and frees the slot, unless the node is already restarting. */
    void cancel() {
        canceled = true;
        for (String command : undo.getAndSet(List.of())) {
            try {
                if (!command.endsWith("release") || holdsSlot(member())) {
                    node.query(command);
                }
            } catch (ConsoleException failure) {
                request.progress("WARNING: trestle " + command + " has failed: " + failure.getMessage());
            }
        }
    }

    private boolean holdsSlot(Member member) throws ConsoleException {
        return member.name().equals(node.query(SLOT_STATUS).get("holder"));
    }

    private String verify(Member before) throws ConsoleException {
        request.progress("verifying that the node serves, and has lost no service");
        require(
                "has stopped, but does not serve again",
                await(
                        START_TIMEOUT,
                        () -> member().serves() || !before.serves()
                                ? null
                                : "it has no quorum; run \"xmpp cluster status\""));
        Member after = member();
        String restarted =
                after.name() + " has restarted with version " + after.fields().get("version");
        if (!after.serves()) {
            return restarted + ". As before, it has no quorum; run \"xmpp cluster status\"";
        }
        require("serves, but its restart is incomplete", await(STEP_TIMEOUT, this::lostService));
        boolean isCatchingUp = await(STEP_TIMEOUT, () -> holdsSlot(after) ? "" : null) != null;
        bridges.afterRestart();
        return restarted
                + (bridges.hasLostNothing() ? ", serves, and has lost no service" : ", and serves")
                + bridges.describe()
                + (isCatchingUp ? ". The next node gets its turn when the replicas are complete" : "");
    }

    private @Nullable String lostService() throws ConsoleException {
        Map<String, @Nullable Object> slot = node.query(SLOT_STATUS);
        return slot.containsKey("incompleteHere")
                ? slot.get("incomplete") + ". Correct that, and run \"trestle node restart\" again"
                : null;
    }

    /** Returns null when the obstacle has gone, or else its last description. A failed query is an obstacle too. */
    private @Nullable String await(Duration timeout, Obstacle obstacle) throws ConsoleException {
        for (Duration waited = Duration.ZERO; ; waited = waited.plus(POLL_INTERVAL)) {
            String reason;
            try {
                reason = obstacle.get();
            } catch (ConsoleException failure) {
                reason = String.valueOf(failure.getMessage());
            }
            if (reason == null || waited.compareTo(timeout) >= 0) {
                return reason;
            }
            node.pause(POLL_INTERVAL);
        }
    }

    private static void require(String failure, @Nullable String obstacle) throws ConsoleException {
        if (obstacle != null) {
            throw new ConsoleException(ErrorCategory.CONFLICT, "the node " + failure + ": " + obstacle);
        }
    }

    private Member member() throws ConsoleException {
        Map<String, @Nullable Object> status = node.query("xmpp cluster status");
        List<?> peers = status.get("peers") instanceof List<?> list ? list : List.of();
        Map<?, ?> own = Map.of("name", "this node");
        for (Object peer : peers) {
            if (peer instanceof Map<?, ?> fields && Objects.equals(fields.get("id"), status.get("self"))) {
                own = fields;
            }
        }
        return new Member(
                own, peers.size() <= 1, !String.valueOf(status.get("state")).matches("NO QUORUM|JOINING"));
    }
}
