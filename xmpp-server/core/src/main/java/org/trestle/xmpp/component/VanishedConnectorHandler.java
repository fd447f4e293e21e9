package org.trestle.xmpp.component;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;

/**
 * Decides about the {@link UnconfirmedDeliveries} of a closed connection. They are returned if the connector loses its lease. A
 * connector that continues on another connection still knows them, and returns them itself if its program fails. Thread-safe.
 */
final class VanishedConnectorHandler {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** The other connection of a dead connector leaves the directory sooner, even if its node has failed too. */
    private static final int POLLS_UNTIL_ALIVE = 16;

    private static final StanzaError UNCONFIRMED = StanzaError.of(
                    StanzaError.Condition.RECIPIENT_UNAVAILABLE,
                    "the recipient's connector has stopped before its program confirmed this message")
            .withUnknownOutcome();

    private final Cluster cluster;
    private final ConnectorLeases leases;
    private final EndpointContext context;
    private final BooleanSupplier isRunning;
    private final AtomicLong bytes = new AtomicLong();

    VanishedConnectorHandler(
            Cluster cluster, ConnectorLeases leases, EndpointContext context, BooleanSupplier isRunning) {
        this.cluster = cluster;
        this.leases = leases;
        this.context = context;
        this.isRunning = isRunning;
    }

    UnconfirmedDeliveries newDeliveries() {
        return new UnconfirmedDeliveries(bytes);
    }

    /** Must be called on the connection's event loop. */
    void onClosed(ComponentConnection connection, UnconfirmedDeliveries messages) {
        if (!messages.isEmpty()) {
            poll(connection, messages, 0);
        }
    }

    /** @param connectedPolls for how many polls in a row the connector has had another connection */
    private void poll(ComponentConnection connection, UnconfirmedDeliveries messages, int connectedPolls) {
        String session = connection.sessionId();
        Lease lease = leases.of(connection.address().domain(), session);
        if (cluster.serving() && !lease.isHeldBy(session)) {
            // A connector that has released its lease over another connection could not report to this one.
            boolean isSettled = !connection.releasesLease()
                    && lease.history().stream()
                            .anyMatch(each -> each.session().equals(session) && each.cause() == Lease.Cause.CLOSED);
            messages.drain(isSettled ? each -> {} : each -> context.router().refuse(each, UNCONFIRMED, "", 0));
        } else if (connectedPolls >= POLLS_UNTIL_ALIVE || !isRunning.getAsBoolean()) {
            messages.drain(each -> {});
        } else {
            boolean isConnected =
                    cluster.serving() && ConnectorSessions.newestConnection(cluster.directory(), session) != null;
            int next = isConnected ? connectedPolls + 1 : 0;
            context.timers().after(POLL_INTERVAL, () -> connection.runLater(() -> poll(connection, messages, next)));
        }
    }
}
