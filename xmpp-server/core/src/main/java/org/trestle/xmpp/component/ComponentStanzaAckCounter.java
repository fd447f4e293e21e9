package org.trestle.xmpp.component;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.NodeReplicationStatus;
import org.trestle.xmpp.endpoint.PendingCommits;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;

/**
 * Numbers the stanzas that a component sends over one connection.
 *
 * <p>XEP-0114 has no acknowledgements, so a component cannot tell which stanzas were lost when a node failed. As an
 * extension, it can send an IQ with a name for its sequence and its count of sent stanzas. The IQ is answered once all
 * earlier stanzas would survive a failure of this node. Stanzas that the component resends over another connection keep
 * their numbers, so recipients can filter duplicates. Confined to the connection's event loop.
 */
final class ComponentStanzaAckCounter {
    static final String NAMESPACE = "urn:trestle:sequence:0";

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final Pattern COUNT = Pattern.compile("[0-9]{1,18}");
    private static final int MAX_PENDING_REQUESTS = 64;

    private final Endpoint connection;
    private final NodeReplicationStatus replication;
    private final PendingCommits pendingCommits = new PendingCommits();
    private String name;
    private int count;
    private int requests;
    private boolean isResending;
    private boolean mayHaveUsedLog;

    ComponentStanzaAckCounter(Endpoint connection, NodeReplicationStatus replication) {
        this.connection = connection;
        this.replication = replication;
        this.name = Endpoint.COMPONENT_AUDIENCE + connection.id();
    }

    String name() {
        return name;
    }

    /** Returns the sequence number of the stanza being handled. */
    int number() {
        return count;
    }

    /** A component resends between the request that continues its sequence on this connection and its next request. */
    boolean isResending() {
        return isResending;
    }

    void next() {
        count++;
    }

    /** Defers the acknowledgement of the stanza being handled until {@code written} completes. */
    void deferAckUntil(CompletionStage<?> written) {
        mayHaveUsedLog = true;
        pendingCommits.add(count, written, connection::onLoop);
    }

    void handleRequest(Iq request) {
        Element element = request.child("sequence", NAMESPACE);
        String requestedName = attribute(element, "name", NAME);
        String requestedCount = attribute(element, "count", COUNT);
        if (request.type() != Iq.Type.SET || requestedName == null || requestedCount == null) {
            refuse(
                    request,
                    Condition.BAD_REQUEST,
                    "set a <sequence/> with a name (up to 64 letters, digits, - and _) and the count of stanzas sent so far");
            return;
        }
        String previousName = name;
        int previousCount = count;
        name = connection.audience() + '/' + requestedName;
        // Truncating the count to an int is harmless, because sequence numbers may wrap around and are compared by
        // subtraction.
        count = (int) Long.parseLong(requestedCount);
        isResending = !name.equals(previousName) || count != previousCount;
        if (requests == MAX_PENDING_REQUESTS) {
            refuse(
                    request,
                    Condition.RESOURCE_CONSTRAINT,
                    MAX_PENDING_REQUESTS + " sequence requests are already pending; wait for a response");
            return;
        }
        requests++;
        // Answer only after the other nodes have acknowledged this node's traffic twice in succession. The first
        // acknowledgement shows that the component's stanzas have reached their recipients' event loops. Delivering
        // them changes the recipients' sessions, and the second shows that these changes have been replicated.
        boolean awaitsLog = mayHaveUsedLog && connection.resendsUnacknowledged();
        mayHaveUsedLog = false;
        pendingCommits.whenSettled(() -> {
            CompletionStage<?> applied = awaitsLog ? awaitLogDeliveries() : CompletableFuture.completedFuture(null);
            Runnable answer = () -> applied.whenComplete((done, failure) -> connection.onLoop(() -> answer(request)));
            replication.whenSafe(connection, () -> replication.whenSafe(connection, answer));
        });
    }

    /**
     * A connector changes its node without a commit. Its next direct stanza would overtake an acknowledged one in the
     * log that the new node has not applied. Members that keep lagging are not awaited.
     */
    private CompletionStage<?> awaitLogDeliveries() {
        DeliveryPaths paths = connection.context().router().paths();
        return paths.awaitLogDeliveries(paths.appliedIndex(), List.of());
    }

    private static @Nullable String attribute(@Nullable Element element, String name, Pattern form) {
        String value = element == null ? null : element.attribute(name);
        return value != null && form.matcher(value).matches() ? value : null;
    }

    private void answer(Iq request) {
        requests--;
        connection.deliver(request.result(), null);
    }

    private void refuse(Iq request, Condition condition, String text) {
        Stanza error = StanzaError.of(condition, text).error(request);
        if (error != null) {
            connection.deliver(error, null);
        }
    }
}
