package org.trestle.operations.bridges;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Timers;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.handover.HandoverCensus;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;

/** One run of {@code xmpp callbridge switch}. The active instance keeps its session until a standby's program has shown that it works. */
final class InstanceSwitch {
    /** This exceeds the time for which a successor that has gone keeps its reservation. */
    private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(25);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int POLLS_PER_CENSUS = 5;
    private static final Duration PROGRESS_DELAY = Duration.ofSeconds(3);

    /** Examines the connections of the address. */
    interface Connections {
        boolean holderReceives(String address, Lease lease);
    }

    private final ConnectorLeases leases;
    private final Timers timers;
    private final Connections connections;
    private final String address;
    private final String seeStatus;
    private final HandoverCensus census;

    InstanceSwitch(
            ConnectorLeases leases, Timers timers, Connections connections, String address, HandoverCensus census) {
        this.census = census;
        this.leases = leases;
        this.timers = timers;
        this.connections = connections;
        this.address = address;
        seeStatus = "; see \"xmpp callbridge status " + address + "\"";
    }

    /**
     * Returns the name of the instance that has taken over.
     *
     * @param wanted the name of a standby, or null for any
     * @param timeout how long the standby may take to show that it works
     */
    String run(@Nullable String wanted, Duration timeout, ConsoleRequest request) throws ConsoleException {
        Lease before = leases.of(address);
        List<String> standbys =
                before.standbyInstances().stream().map(Lease.Instance::name).toList();
        Lease.Holder former = before.holder();
        if (former == null || before.isYielding()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    address + " is changing its instance already; nothing was changed" + seeStatus);
        }
        if (wanted != null && !standbys.contains(wanted)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    wanted + " is no standby of " + address
                            + (standbys.isEmpty() ? seeStatus : "; choose one of: " + String.join(", ", standbys)));
        }
        census.update();
        Await.done(
                leases.switchTo(
                        address, wanted == null ? "" : wanted, timers.now().plus(timeout)),
                Await.CHANGE_TIMEOUT);
        awaitSuccessor(former, timeout, request);
        return awaitWorking(former, wanted);
    }

    private void awaitSuccessor(Lease.Holder former, Duration timeout, ConsoleRequest request) throws ConsoleException {
        long start = System.nanoTime();
        boolean hasReported = false;
        for (int polls = 1; isUndisturbed(leases.of(address), former); polls++) {
            if (polls % POLLS_PER_CENSUS == 0) {
                census.update();
            }
            long waited = System.nanoTime() - start;
            if (waited >= timeout.toNanos()
                    && isUndisturbed(Await.done(leases.cancelSwitch(address), Await.CHANGE_TIMEOUT), former)) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "the switch has failed, because no standby's program has reacted within " + timeout.toSeconds()
                                + " s; "
                                + former.instance().name()
                                + " stays active; check that program and its connector's log, or add --wait if it starts slowly");
            }
            if (!hasReported && waited >= PROGRESS_DELAY.toNanos()) {
                hasReported = true;
                request.progress("waiting up to " + timeout.toSeconds() + " s for the standby's program to react");
            }
            pause();
        }
    }

    private static boolean isUndisturbed(Lease lease, Lease.Holder former) {
        return lease.isHeldBy(former.session()) && !lease.isYielding();
    }

    /** Waits until the successor has the lease and its program works, and returns its name. */
    private String awaitWorking(Lease.Holder former, @Nullable String wanted) throws ConsoleException {
        long start = System.nanoTime();
        for (long waited = 0; waited < TAKEOVER_TIMEOUT.toNanos(); waited = System.nanoTime() - start) {
            if (waited / POLL_INTERVAL.toNanos() % POLLS_PER_CENSUS == 0) {
                census.update();
            }
            Lease lease = leases.of(address);
            Lease.Holder holder = lease.holder();
            if (holder != null && !lease.isHeldBy(former.session())) {
                String name = holder.instance().name();
                if (name.equals(former.instance().name()) || (wanted != null && !name.equals(wanted))) {
                    throw new ConsoleException(
                            ErrorCategory.CONFLICT,
                            "the switch has failed, because the standby's program has ended; " + name
                                    + " is active with a new session" + seeStatus);
                }
                if (connections.holderReceives(address, lease) && holder.program() == ProgramState.WORKING) {
                    return name;
                }
            }
            pause();
        }
        throw new ConsoleException(
                ErrorCategory.BUSY,
                "the active instance was disconnected, but its successor has not answered within "
                        + TAKEOVER_TIMEOUT.toSeconds() + " s" + seeStatus);
    }

    private static void pause() throws ConsoleException {
        Await.done(
                new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS),
                TAKEOVER_TIMEOUT);
    }
}
