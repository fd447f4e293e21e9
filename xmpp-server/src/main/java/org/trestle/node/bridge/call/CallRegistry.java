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
import org.trestle.node.bridge.link.BridgeClusterLink;
import org.trestle.xmpp.feature.calls.CallsFeature;
import org.trestle.xmpp.feature.calls.live.AdmissionTicket;
import org.trestle.xmpp.feature.calls.live.AvailableCallBridge;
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

    /**
     * How long a participant may be silent before the bridge pings it. The ping detects participants who left while the
     * bridge was disconnected from the cluster.
     */
    private static final Duration PING_AFTER = Duration.ofSeconds(20);

    final BridgeClusterLink link;
    final AccountRateLimiter limiter;
    final TicketChecker tickets;
    final LongSupplier nanoTime;

    private final String instance = UUID.randomUUID().toString();
    private final MediaBackend backend;
    private final Map<String, HostedCall> calls = new HashMap<>();

    /** The calls that the cluster has assigned to this bridge, by call ID, from the latest heartbeat response. */
    private Map<String, Element> claims = Map.of();

    public CallRegistry(BridgeClusterLink link, String secret, MediaBackend backend, LongSupplier nanoTime) {
        this.link = link;
        this.backend = backend;
        this.nanoTime = nanoTime;
        this.limiter = new AccountRateLimiter(nanoTime);
        this.tickets = new TicketChecker(secret, instance, nanoTime);
    }

    @Nullable
    HostedCall find(@Nullable String id) {
        return calls.get(id);
    }

    /**
     * Returns the call to which an admission ticket grants access, and opens the call if necessary. Returns null if the
     * bridge has too many calls.
     */
    @Nullable
    HostedCall open(AdmissionTicket ticket) {
        HostedCall call = calls.get(ticket.call());
        if (call == null && calls.size() < AvailableCallBridge.MAX_CALLS) {
            call = new HostedCall(ticket.call(), ticket.space(), link, limiter, backend);
            Element claim = claims.get(ticket.call());
            call.lock(claim != null && "true".equals(claim.attribute("locked")));
            calls.put(call.id(), call);
            log.info("call {} opened", call.id());
        }
        return call;
    }

    /**
     * Reports a call's participants to the cluster if they have changed. Closes the call once the cluster has
     * acknowledged that it is empty.
     */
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
                // The report failed; it is retried after the next heartbeat, unless the call has ended by then.
                call.needsReport = true;
            }
        });
    }

    /** Returns a builder for a request to the XMPP server, with the attributes that identify the call. */
    static Element.Builder request(String name, HostedCall call) {
        return Element.of(name, CallsFeature.NAMESPACE)
                .attribute("space", call.space())
                .attribute("call", call.id());
    }

    /**
     * Sends the heartbeat, which tells the cluster that this bridge can host calls, and applies the call assignments in
     * the response. The stage completes with that response, which may be an error stanza.
     */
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

    /**
     * Applies a heartbeat response: closes the calls that are no longer assigned to this bridge, and updates the
     * others. Only the calls listed in the heartbeat are considered, because the response may predate calls that were
     * opened later.
     */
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

    /**
     * Closes the calls whose media server cannot be restarted. Their participants then join again, in another media mode
     * or on another bridge.
     */
    public void closeLostCalls() {
        for (HostedCall call : List.copyOf(calls.values())) {
            if (call.media().isLost()) {
                close(call, "its media server cannot be started");
            }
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
