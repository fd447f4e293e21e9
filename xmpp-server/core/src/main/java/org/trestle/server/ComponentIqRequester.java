package org.trestle.server;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.trestle.base.time.Timers;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.policy.LocalDomains;

/**
 * Sends the server's own IQ requests to components and service accounts, and matches the responses. A response arrives at the
 * node to which the peer is connected, so only local peers can be queried. Thread-safe.
 */
final class ComponentIqRequester {
    /** The prefix of the IQ IDs of the requests that the server sends to components. */
    static final String PREFIX = "ask";

    /** How long a component has to respond. */
    static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

    /** The maximum number of outstanding requests. */
    static final int MAX_PENDING_REQUESTS = 1000;

    private static final Element PING = Element.of("ping", "urn:xmpp:ping").build();

    private record PendingRequest(Jid queried, CompletableFuture<Iq> answer) {}

    private final StanzaRouter router;
    private final Timers timers;
    private final LocalDomains domains;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, PendingRequest> pending = new ConcurrentHashMap<>();

    ComponentIqRequester(StanzaRouter router, LocalDomains domains, Timers timers) {
        this.domains = domains;
        this.router = router;
        this.timers = timers;
    }

    /**
     * Sends a request and completes with its result or error stanza. Fails on a timeout, or if too many requests are
     * outstanding.
     */
    CompletionStage<Iq> ask(DomainJid component, Element content) {
        return send(component, Iq.Type.SET, content, request -> router.route(request, null));
    }

    /** Pings a peer (XEP-0199). The request bypasses the router, whose errors would look like the peer's answers. */
    CompletionStage<Iq> ping(Endpoint peer) {
        return sendDirectly(peer, Iq.Type.GET, PING);
    }

    /** Sends a request over one connection on this node. */
    CompletionStage<Iq> sendDirectly(Endpoint peer, Iq.Type type, Element content) {
        return send(peer.address(), type, content, request -> peer.onLoop(() -> peer.deliver(request, null)));
    }

    static boolean isOwnRequest(Stanza stanza) {
        return stanza instanceof Iq iq
                && iq.from() instanceof DomainJid
                && iq.id().startsWith(PREFIX + "-");
    }

    private CompletionStage<Iq> send(Jid peer, Iq.Type type, Element content, Consumer<Iq> sender) {
        if (pending.size() >= MAX_PENDING_REQUESTS) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException(MAX_PENDING_REQUESTS + " requests to components are already pending"));
        }
        byte[] bytes = new byte[12];
        random.nextBytes(bytes);
        String id = PREFIX + "-" + HexFormat.of().formatHex(bytes);
        String domain = peer.domain();
        DomainJid server = DomainJid.of(peer instanceof FullJid ? domain : domains.serverOf(domain));
        CompletableFuture<Iq> answer = new CompletableFuture<>();
        pending.put(id, new PendingRequest(peer, answer));
        Timers.Timer timeout = timers.after(
                RESPONSE_TIMEOUT,
                () -> answer.completeExceptionally(
                        new TimeoutException(peer + " did not answer within " + RESPONSE_TIMEOUT.toSeconds() + " s")));
        sender.accept(Iq.of(type, server, peer, id, content));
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
