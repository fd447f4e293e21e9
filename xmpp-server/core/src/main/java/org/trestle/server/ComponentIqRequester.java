package org.trestle.server;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.trestle.base.time.Timers;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.StanzaRouter;

/**
 * Sends the server's own IQ requests to components and matches the responses. A response arrives at the node to which
 * the component is connected, so only local components can be queried. Thread-safe.
 */
final class ComponentIqRequester {
    /** The prefix of the IQ IDs of the requests that the server sends to components. */
    static final String PREFIX = "ask";

    /** How long a component has to respond. */
    static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

    /** The maximum number of outstanding requests. */
    static final int MAX_PENDING_REQUESTS = 1000;

    private record PendingRequest(Jid queried, CompletableFuture<Iq> answer) {}

    private final StanzaRouter router;
    private final Timers timers;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, PendingRequest> pending = new ConcurrentHashMap<>();

    ComponentIqRequester(StanzaRouter router, Timers timers) {
        this.router = router;
        this.timers = timers;
    }

    /**
     * Sends a request and completes with its result or error stanza. Fails on a timeout, or if too many requests are
     * outstanding.
     */
    CompletionStage<Iq> ask(DomainJid component, Element content) {
        if (pending.size() >= MAX_PENDING_REQUESTS) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException(MAX_PENDING_REQUESTS + " requests to components are already pending"));
        }
        byte[] bytes = new byte[12];
        random.nextBytes(bytes);
        String id = PREFIX + "-" + HexFormat.of().formatHex(bytes);
        String domain = component.domain();
        DomainJid server = DomainJid.of(domain.substring(domain.indexOf('.') + 1));
        CompletableFuture<Iq> answer = new CompletableFuture<>();
        pending.put(id, new PendingRequest(component, answer));
        Timers.Timer timeout = timers.after(
                RESPONSE_TIMEOUT,
                () -> answer.completeExceptionally(new TimeoutException(
                        component + " did not answer within " + RESPONSE_TIMEOUT.toSeconds() + " s")));
        router.route(Iq.of(Iq.Type.SET, server, component, id, content), null);
        return answer.whenComplete((done, failed) -> {
            pending.remove(id);
            timeout.cancel();
        });
    }

    /** Completes the matching request, if the response is from the component that was queried. */
    void onResponse(Iq iq) {
        PendingRequest queried = pending.get(iq.id());
        if (queried != null && queried.queried.equals(iq.from())) {
            queried.answer.complete(iq);
        }
    }
}
