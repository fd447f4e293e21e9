package org.trestle.xmpp.server;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Switchboard;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.xml.Element;

/**
 * Sends the server's own IQ requests to components and matches the responses. A response arrives at the node to which
 * the component is connected, so only local components can be queried. Thread-safe.
 */
final class OwnRequests {
    /** The prefix of the IDs of these requests. */
    static final String PREFIX = "ask";

    /** How long a component has to respond. */
    static final Duration PATIENCE = Duration.ofSeconds(2);

    /** The maximum number of outstanding requests. */
    static final int MOST = 1000;

    private record Waiting(Jid asked, CompletableFuture<Iq> answer) {}

    private final Switchboard switchboard;
    private final Timers timers;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

    OwnRequests(Switchboard switchboard, Timers timers) {
        this.switchboard = switchboard;
        this.timers = timers;
    }

    /**
     * Sends a request and completes with its result or error stanza. Fails on a timeout, or if too many requests are
     * outstanding.
     */
    CompletionStage<Iq> ask(DomainJid component, Element content) {
        if (waiting.size() >= MOST) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException(MOST + " requests to components are already pending"));
        }
        byte[] bytes = new byte[12];
        random.nextBytes(bytes);
        String id = PREFIX + "-" + HexFormat.of().formatHex(bytes);
        String domain = component.domain();
        DomainJid server = DomainJid.of(domain.substring(domain.indexOf('.') + 1));
        CompletableFuture<Iq> answer = new CompletableFuture<>();
        waiting.put(id, new Waiting(component, answer));
        Timers.Timer late = timers.after(
                PATIENCE,
                () -> answer.completeExceptionally(
                        new TimeoutException(component + " did not answer within " + PATIENCE.toSeconds() + " s")));
        switchboard.route(Iq.of(Iq.Type.SET, server, component, id, content), null);
        return answer.whenComplete((done, failed) -> {
            waiting.remove(id);
            late.cancel();
        });
    }

    /** Completes the matching request, if the response is from the component that was queried. */
    void answered(Iq iq) {
        Waiting asked = waiting.get(iq.id());
        if (asked != null && asked.asked.equals(iq.from())) {
            asked.answer.complete(iq);
        }
    }
}
