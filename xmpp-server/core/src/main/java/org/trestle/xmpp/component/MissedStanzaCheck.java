package org.trestle.xmpp.component;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.connector.StanzaPosition;
import org.trestle.xmpp.endpoint.ConnectorSessions;

/**
 * Finds out whether this node lacks room stanzas that a connector has not received, and that another node still has. A node has
 * none from before its start. It must not take the connection then, because its later stanzas would hide the gap. Thread-safe.
 */
final class MissedStanzaCheck {
    private static final String SUBJECT = "connector-position";

    /** A node that takes longer has probably failed, and must not delay the connector's failover. */
    private static final Duration ANSWER_TIMEOUT = Duration.ofMillis(500);

    private final Cluster cluster;
    private final ConnectorSessions sessions;
    private final Timers timers;

    MissedStanzaCheck(Cluster cluster, ConnectorSessions sessions, Timers timers) {
        this.cluster = cluster;
        this.sessions = sessions;
        this.timers = timers;
        cluster.rpc().register(SUBJECT, request -> CompletableFuture.completedFuture(answer(request)));
    }

    private byte[] answer(byte[] request) {
        String text = new String(request, StandardCharsets.UTF_8);
        int space = text.indexOf(' ');
        StanzaPosition next =
                sessions.firstAfter(text.substring(space + 1), StanzaPosition.parse(text.substring(0, space)));
        return (next == null ? StanzaPosition.START : next).toString().getBytes(StandardCharsets.UTF_8);
    }

    /** @param reported the last position that the connector has */
    CompletionStage<Boolean> lacksStanzas(String session, StanzaPosition reported) {
        if (!ConnectorSessions.isSession(session) || reported.equals(StanzaPosition.START)) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        byte[] request = (reported + " " + session).getBytes(StandardCharsets.UTF_8);
        List<CompletableFuture<?>> answers = new ArrayList<>();
        for (NodeId node : cluster.members().otherServersUp()) {
            answers.add(cluster.rpc()
                    .call(node, SUBJECT, request)
                    .thenAccept(answer -> {
                        if (lacks(
                                session, reported, StanzaPosition.parse(new String(answer, StandardCharsets.UTF_8)))) {
                            result.complete(true);
                        }
                    })
                    .toCompletableFuture());
        }
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .whenComplete((all, failed) -> result.complete(false));
        timers.after(ANSWER_TIMEOUT, () -> result.complete(false));
        return result;
    }

    /** @param next the position that follows the reported one on another node */
    private boolean lacks(String session, StanzaPosition reported, StanzaPosition next) {
        if (!next.isAfter(reported) || next.index() > cluster.directory().appliedIndex()) {
            return false;
        }
        StanzaPosition own = sessions.firstAfter(session, reported);
        return own == null || own.isAfter(next);
    }
}
