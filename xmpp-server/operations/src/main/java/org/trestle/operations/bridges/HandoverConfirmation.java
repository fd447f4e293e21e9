package org.trestle.operations.bridges;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.handover.Handover;
import org.trestle.xmpp.handover.HandoverReport;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;

/** Completes {@code xmpp callbridge switch} with the result of the handover. */
record HandoverConfirmation(Tables tables, ConnectorLeases leases) {
    static final Duration TIMEOUT = Handover.TIMEOUT.plusSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /** Waits until the new active instance has taken every participant back, and fails if it does not. */
    Confirmation await(ConsoleRequest request, String address, String instance) throws ConsoleException {
        String switched = instance + " is now the active instance of " + address;
        String seeStatus = "see \"xmpp callbridge status " + address + "\"";
        Lease.Holder successor = leases.of(address).holder();
        long start = System.nanoTime();
        for (int polls = 0; successor != null && leases.of(address).isHeldBy(successor.session()); polls++) {
            HandoverReport report = HandoverReport.of(tables, address, successor);
            if (report.total() == 0) {
                return Confirmation.of(switched);
            }
            if (report.hasTakenAllBack()) {
                return Confirmation.of(switched, report.summary());
            }
            if (report.waiting() == 0 || System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        switched + ", but not everybody is still in a call; " + report.summary()
                                + "; the removed users must join again; check the log of the program on " + instance);
            }
            if (polls == Duration.ofSeconds(3).dividedBy(POLL_INTERVAL)) {
                request.progress("waiting for " + instance + " to take " + report.waiting() + " participants back");
            }
            Await.done(
                    new CompletableFuture<Boolean>()
                            .completeOnTimeout(true, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS),
                    TIMEOUT);
        }
        throw new ConsoleException(
                ErrorCategory.CONFLICT,
                instance + " has lost the lease of " + address + " again; the next instance takes over; " + seeStatus);
    }
}
