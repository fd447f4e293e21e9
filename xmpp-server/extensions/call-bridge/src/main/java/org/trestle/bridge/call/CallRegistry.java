package org.trestle.bridge.call;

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
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.call.Seat;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;

/**
 * Holds the calls on this bridge and keeps them consistent with the cluster: it reports their participants, and closes a call
 * that the cluster has ended or has moved to another bridge. Confined to the bridge's event loop.
 */
public final class CallRegistry {
    static final String PING = "urn:xmpp:ping";

    private static final Logger log = LoggerFactory.getLogger(CallRegistry.class);

    /**
     * How long a participant may be silent before the bridge pings it. The ping detects participants who left while the
     * bridge was disconnected from the cluster.
     */
    private static final Duration PING_AFTER = Duration.ofSeconds(20);

    final BridgeClusterLink link;
    final BridgeLimits limits;
    final TicketChecker tickets;
    final LongSupplier nanoTime;

    private final String instance = UUID.randomUUID().toString();
    private final MediaBackend backend;
    private final Map<String, HostedCall> calls = new HashMap<>();

    /** Orders the requests for rules and the confirmed changes, so that a late answer cannot undo a newer one. */
    private long sequence;

    private @Nullable String warning;

    public CallRegistry(BridgeClusterLink link, String secret, MediaBackend backend, LongSupplier nanoTime) {
        this.link = link;
        this.backend = backend;
        this.nanoTime = nanoTime;
        this.limits = new BridgeLimits(link, nanoTime);
        this.tickets = new TicketChecker(secret, instance, nanoTime);
    }

    /** Sets a problem of the media server, which the heartbeats pass on to the cluster's doctor. */
    public void warning(@Nullable String value) {
        warning = value;
    }

    @Nullable
    HostedCall find(@Nullable String id) {
        return calls.get(id);
    }

    /**
     * Returns the call to which a ticket grants access, with rules that are at least as new as the ticket's use, and opens
     * the call if necessary. The stage fails if the cluster does not confirm that the call is on this bridge.
     */
    CompletionStage<HostedCall> open(AdmissionTicket ticket) {
        long asked = ++sequence;
        return state(ticket.space(), ticket.call()).thenApply(state -> {
            HostedCall call = calls.get(ticket.call());
            if (call == null) {
                if (calls.size() >= CallProtocol.MAX_CALLS_PER_BRIDGE) {
                    throw new IllegalStateException("the bridge has too many calls");
                }
                call = new HostedCall(ticket, recordedSeats(state), this, backend);
                calls.put(call.id(), call);
                log.info("call {} opened", call.id());
            }
            apply(call, CallRules.of(state), asked);
            return call;
        });
    }

    /** Applies the cluster's current rules to a call. The stage completes with the node's {@code <call/>} element. */
    CompletionStage<Element> refresh(HostedCall call) {
        long asked = ++sequence;
        return state(call.space(), call.id()).thenApply(state -> {
            apply(call, CallRules.of(state), asked);
            synchronize(call);
            return state;
        });
    }

    /** Applies a change of the rules that the cluster has just confirmed. */
    void confirm(HostedCall call, CallRules rules) {
        apply(call, rules, ++sequence);
    }

    private static void apply(HostedCall call, CallRules rules, long asOf) {
        if (asOf > call.rulesSequence) {
            call.rulesSequence = asOf;
            call.apply(rules);
        }
    }

    private CompletionStage<Element> state(String space, String id) {
        return link.ask(Iq.Type.GET, request("state", space, id).build()).thenApply(answer -> {
            Element state = answer.isError() ? null : answer.child("state", CallProtocol.NAMESPACE);
            Element claim = state == null ? null : state.child("call", CallProtocol.NAMESPACE);
            if (claim == null) {
                throw new IllegalStateException("the node did not confirm the call");
            }
            return claim;
        });
    }

    private static @Nullable List<Seat> recordedSeats(Element state) {
        return "unknown".equals(state.attribute("seats"))
                ? null
                : state.children("seat", CallProtocol.NAMESPACE).stream()
                        .map(Seat::of)
                        .toList();
    }

    /**
     * Completes a change to a call: admits the guests who no longer have to wait, replaces a missing moderator, informs the moderators, and reports the
     * participants and seats to the cluster. Closes the call once the cluster has acknowledged that no seat is left.
     */
    void synchronize(HostedCall call) {
        if (calls.get(call.id()) != call) {
            return;
        }
        call.entrance.admitIfOpen();
        call.succession.replaceMissingModerator();
        call.announceWaiting();
        if (call.reporting) {
            return;
        }
        Element report = report(call);
        if (report.equals(call.reported)) {
            if (call.seats.snapshot().isEmpty()) {
                close(call, "it is empty");
            }
            return;
        }
        call.reported = report;
        call.reporting = true;
        link.ask(Iq.Type.SET, report).whenComplete((answer, failure) -> {
            call.reporting = false;
            if (failure == null && !answer.isError()) {
                synchronize(call);
            } else {
                // The report failed; it is retried after the next heartbeat, unless the call has ended by then.
                call.reported = null;
            }
        });
    }

    private static Element report(HostedCall call) {
        Element.Builder report = request("report", call.space(), call.id());
        for (CallParticipant participant : call.participants()) {
            report.child(Element.of("member", CallProtocol.NAMESPACE)
                    .attribute("account", participant.jid().bare().toString())
                    .attribute("name", participant.state().name())
                    .attribute("owner", participant.isOwner() ? "true" : null)
                    .attribute("nickname", participant.nickname())
                    .attribute("audio", participant.state().audio() ? "on" : "off")
                    .attribute("video", participant.state().video().equals("nothing") ? "off" : "on")
                    .build());
        }
        Element.Builder seats = Element.of("seats", CallProtocol.NAMESPACE)
                .attribute("waiting", String.valueOf(call.seats.waiting().size()));
        call.seats.snapshot().forEach(seat -> seats.child(seat.element(CallProtocol.NAMESPACE)));
        return report.child(seats.build()).build();
    }

    /** Returns a builder for a request to the XMPP server, with the attributes that identify the call. */
    static Element.Builder request(String name, String space, String call) {
        return Element.of(name, CallProtocol.NAMESPACE)
                .attribute("space", space)
                .attribute("call", call);
    }

    /**
     * Sends the heartbeat, which tells the cluster that this bridge can host calls, and applies the call assignments in
     * the response. The stage completes with that response, which may be an error stanza.
     */
    public CompletionStage<Iq> heartbeat() {
        List<HostedCall> listed = List.copyOf(calls.values());
        Element.Builder host = Element.of("host", CallProtocol.NAMESPACE)
                .attribute("instance", instance)
                .attribute("site", link.site())
                .attribute("warning", warning)
                .attribute("reached-rates", limits.pollReachedRates())
                .attribute("media", backend.mode())
                .attribute("capacity", String.valueOf(backend.capacity()));
        for (HostedCall call : listed) {
            host.child(Element.of("call", CallProtocol.NAMESPACE)
                    .attribute("id", call.id())
                    .build());
        }
        return link.ask(Iq.Type.SET, host.build()).thenCompose(answer -> {
            Element result = answer.isError() ? null : answer.child("host", CallProtocol.NAMESPACE);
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
        Map<String, Element> claims = new HashMap<>();
        result.children().forEach(claim -> claims.put(String.valueOf(claim.attribute("id")), claim));
        for (HostedCall call : listed) {
            Element claim = claims.get(call.id());
            if (claim == null) {
                close(call, "it has ended or moved to another bridge");
                continue;
            }
            if (!call.refreshing && !CallRules.of(claim).equals(call.rules())) {
                // The heartbeat may come from a node that lags behind, so it only prompts a request for the rules.
                call.refreshing = true;
                refresh(call).whenComplete((state, failure) -> call.refreshing = false);
            }
            if (!call.reporting && !isRecorded(call, claim)) {
                call.reported = null;
            }
            call.seats.expire(CallSeats.HELD);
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

    /** Returns whether the counts in the cluster's record of a call match the call. */
    private static boolean isRecorded(HostedCall call, Element claim) {
        return String.valueOf(call.participants().size()).equals(claim.attribute("members"))
                && String.valueOf(call.seats.snapshot().size()).equals(claim.attribute("seats"))
                && String.valueOf(call.seats.waiting().size()).equals(claim.attribute("waiting"));
    }

    private void pingSilent(HostedCall call) {
        long now = nanoTime.getAsLong();
        for (CallParticipant participant : call.seats.sessions()) {
            if (now - participant.lastHeardNanos > PING_AFTER.toNanos()) {
                participant.lastHeardNanos = now;
                participant.pingId = UUID.randomUUID().toString();
                Element ping = Element.of("ping", PING).build();
                link.send(Iq.of(Iq.Type.GET, call.jid(), participant.jid(), participant.pingId, ping));
            }
        }
    }

    void close(HostedCall call, String reason) {
        if (calls.remove(call.id(), call)) {
            log.info("call {} closed: {}", call.id(), reason);
            call.close();
        }
    }
}
