package org.trestle.node.bridge.call;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.node.bridge.link.ServerLink;
import org.trestle.xmpp.feature.calls.CallsFeature;
import org.trestle.xmpp.feature.calls.live.AdmissionTicket;
import org.trestle.xmpp.feature.calls.live.SpaceHost;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.xml.Element;

/**
 * Holds the calls on this bridge and keeps them consistent with the cluster: it reports their participants, and closes a call
 * that the cluster has ended or has moved to another bridge. Confined to the bridge's event loop.
 */
public final class CallRegistry {
    /** The prefix of the IDs of pings to participants. */
    static final String PING_ID = "alive-";

    static final String PING = "urn:xmpp:ping";

    private static final Logger log = LoggerFactory.getLogger(CallRegistry.class);

    /** A silent participant is pinged, because its departure may have happened while the bridge was disconnected. */
    private static final Duration PING_AFTER = Duration.ofSeconds(20);

    final ServerLink link;
    final SenderLimiter limiter;
    final TicketChecker tickets;
    final LongSupplier nanoTime;

    private final String instance = UUID.randomUUID().toString();
    private final MediaBackend backend;
    private final Map<String, HostedCall> calls = new HashMap<>();

    /** The calls that the last heartbeat's answer assigned to this bridge, by ID. */
    private Map<String, Element> claims = Map.of();

    public CallRegistry(ServerLink link, String secret, MediaBackend backend, LongSupplier nanoTime) {
        this.link = link;
        this.backend = backend;
        this.nanoTime = nanoTime;
        this.limiter = new SenderLimiter(nanoTime);
        this.tickets = new TicketChecker(secret, instance, nanoTime);
    }

    @Nullable
    HostedCall find(@Nullable String id) {
        return calls.get(id);
    }

    /** Returns the call that a ticket names, and opens it if necessary. Returns null if the bridge has too many calls. */
    @Nullable
    HostedCall open(AdmissionTicket ticket) {
        HostedCall call = calls.get(ticket.call());
        if (call == null && calls.size() < SpaceHost.MAX_CALLS) {
            call = new HostedCall(ticket.call(), ticket.space(), link, limiter, backend);
            Element claim = claims.get(ticket.call());
            call.lock(claim != null && "true".equals(claim.attribute("locked")));
            calls.put(call.id(), call);
            log.info("call {} opened", call.id());
        }
        return call;
    }

    /** Reports a call's participants if they have changed, and closes the call once it is reported as empty. */
    void synchronize(HostedCall call) {
        if (call.reporting || calls.get(call.id()) != call) {
            return;
        }
        if (!call.needsReport) {
            if (call.participants().isEmpty()) {
                close(call, "it is empty");
            }
            return;
        }
        Element.Builder report = request("report", call);
        for (CallParticipant participant : call.participants()) {
            report.child(Element.of("member", CallsFeature.NAMESPACE)
                    .attribute("account", participant.jid().bare().toString())
                    .attribute("name", participant.state().name())
                    .attribute("owner", participant.isOwner() ? "true" : null)
                    .build());
        }
        call.needsReport = false;
        call.reporting = true;
        link.ask(Iq.Type.SET, report.build()).whenComplete((answer, failure) -> {
            call.reporting = false;
            if (failure == null && !answer.isError()) {
                synchronize(call);
            } else {
                call.needsReport = true; // The next heartbeat retries the report or closes the call.
            }
        });
    }

    /** Starts a request to the server about a call. */
    static Element.Builder request(String name, HostedCall call) {
        return Element.of(name, CallsFeature.NAMESPACE)
                .attribute("space", call.space())
                .attribute("call", call.id());
    }

    /** Offers to host spaces, and applies the answer. Completes with that answer, which may be an error stanza. */
    public CompletionStage<Iq> heartbeat() {
        List<HostedCall> listed = List.copyOf(calls.values());
        Element.Builder host = Element.of("host", CallsFeature.NAMESPACE)
                .attribute("instance", instance)
                .attribute("media", backend.mode())
                .attribute("capacity", String.valueOf(backend.capacity()));
        for (HostedCall call : listed) {
            host.child(Element.of("call", CallsFeature.NAMESPACE)
                    .attribute("id", call.id())
                    .build());
        }
        return link.ask(Iq.Type.SET, host.build()).thenCompose(answer -> {
            Element result = answer.isError() ? null : answer.child("host", CallsFeature.NAMESPACE);
            if (result != null) {
                apply(result, listed);
            }
            return CompletableFuture.completedFuture(answer);
        });
    }

    /** Only the calls that the heartbeat listed are judged, because the answer may be older than the others. */
    private void apply(Element result, List<HostedCall> listed) {
        tickets.serverTime(Instant.ofEpochMilli(Long.parseLong(String.valueOf(result.attribute("time")))));
        claims = new HashMap<>();
        result.children().forEach(claim -> claims.put(String.valueOf(claim.attribute("id")), claim));
        for (HostedCall call : listed) {
            Element claim = claims.get(call.id());
            if (claim == null) {
                close(call, "it has ended or moved to another bridge");
                continue;
            }
            call.lock("true".equals(claim.attribute("locked")));
            call.needsReport |= !String.valueOf(call.participants().size()).equals(claim.attribute("members"));
            pingSilent(call);
            synchronize(call);
        }
    }

    private void pingSilent(HostedCall call) {
        long now = nanoTime.getAsLong();
        for (CallParticipant participant : call.participants()) {
            if (now - participant.lastHeardNanos > PING_AFTER.toNanos()) {
                participant.lastHeardNanos = now;
                Element ping = Element.of("ping", PING).build();
                link.send(Iq.of(Iq.Type.GET, call.jid(), participant.jid(), PING_ID + now, ping));
            }
        }
    }

    private void close(HostedCall call, String reason) {
        if (calls.remove(call.id(), call)) {
            log.info("call {} closed: {}", call.id(), reason);
            call.close();
        }
    }
}
