package org.trestle.node.bridge.call;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.node.bridge.call.AccountRateLimiter.Limit;
import org.trestle.node.bridge.call.HostedCall.Departure;
import org.trestle.xmpp.feature.calls.CallsFeature;
import org.trestle.xmpp.feature.calls.live.AdmissionTicket;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/** Handles the stanzas that the bridge receives. No sender is trusted. Confined to the bridge's event loop. */
public final class CallStanzaHandler {
    static final int MAX_CHAT_CHARS = 2000;

    private static final Logger log = LoggerFactory.getLogger(CallStanzaHandler.class);
    private static final int MAX_STANZA_BYTES = 128 << 10;
    private static final int MAX_ID_CHARS = 100;
    private static final int FORWARDED_BYTES_PER_STANZA = 1024;
    private static final StanzaError RATE_LIMITED =
            StanzaError.of(Condition.POLICY_VIOLATION, "too many requests; wait a minute");
    private static final StanzaError NOT_IN_CALL = StanzaError.of(Condition.NOT_ACCEPTABLE, "you are not in this call");

    private final CallRegistry calls;
    private final AccountRateLimiter limiter;

    public CallStanzaHandler(CallRegistry calls) {
        this.calls = calls;
        this.limiter = calls.limiter;
    }

    public void handle(Stanza stanza) {
        Jid from = stanza.from();
        Jid to = stanza.to();
        String id = Objects.requireNonNullElse(stanza.id(), "");
        // Silently drop a stanza with missing addresses or a huge ID; an error reply would have to repeat that ID.
        if (from == null || to == null || id.length() > MAX_ID_CHARS) {
            return;
        }
        HostedCall call = calls.find(to.local());
        CallParticipant sender = call == null ? null : call.sender(from);
        if (isDeparture(stanza, id)) {
            if (call != null && sender != null) {
                call.leave(sender, Departure.LEFT);
            }
        } else if (to.local() == null) {
            toBridge(stanza, from);
        } else if (limiter.tryAcquire(from, Limit.STANZAS, weight(stanza, to))) {
            toCall(stanza, from, call, sender);
        }
        call = calls.find(to.local());
        if (call != null) {
            calls.synchronize(call);
        }
    }

    /**
     * Returns the cost of a stanza for rate limiting, normally 1. An IQ to another participant costs more according to
     * its size, because it is copied to the output queue that all calls share.
     */
    private static int weight(Stanza stanza, Jid to) {
        return stanza instanceof Iq && to.resource() != null
                ? 1 + stanza.payload().length / FORWARDED_BYTES_PER_STANZA
                : 1;
    }

    private static boolean isDeparture(Stanza stanza, String id) {
        return stanza instanceof Presence presence
                ? presence.type() == Presence.Type.UNAVAILABLE || presence.isError()
                : stanza.isError() && id.startsWith(CallRegistry.PING_ID);
    }

    /**
     * Handles a stanza addressed to the bridge's own domain rather than to a call.
     *
     * <p>A join request arrives here if the XMPP server does not know the call ID and asks every bridge. The answer is
     * always {@code item-not-found}, because this bridge hosts only calls that the server knows.
     */
    private void toBridge(Stanza stanza, Jid from) {
        if (!(stanza instanceof Iq iq) || !iq.isRequest()) {
            return;
        }
        boolean fromServer =
                from.local() == null && calls.link.domain().domain().endsWith("." + from.domain());
        if (!fromServer && !limiter.tryAcquire(from, Limit.STANZAS)) {
            return;
        }
        if (iq.child("ping", CallRegistry.PING) != null
                || (fromServer && iq.child("services", "urn:xmpp:extdisco:2") != null)) {
            calls.link.send(iq.result());
        } else {
            boolean isLookup = iq.child("join", CallsFeature.NAMESPACE) != null;
            refuse(iq, StanzaError.of(isLookup ? Condition.ITEM_NOT_FOUND : Condition.SERVICE_UNAVAILABLE));
        }
    }

    private void toCall(Stanza stanza, Jid from, @Nullable HostedCall call, @Nullable CallParticipant sender) {
        if (sender != null) {
            sender.lastHeardNanos = calls.nanoTime.getAsLong();
        }
        if (stanza instanceof Iq iq && iq.isRequest() && iq.child("ping", CallRegistry.PING) != null) {
            // A browser client pings the call to learn whether it is still a participant (XEP-0410).
            if (sender == null) {
                refuse(iq, NOT_IN_CALL);
            } else {
                calls.link.send(iq.result());
            }
        } else if (limiter.isExhausted(from, Limit.INVALID)) {
            refuse(stanza, RATE_LIMITED);
        } else if (stanza.payload().length > MAX_STANZA_BYTES) {
            refuseInvalid(stanza, from, Condition.BAD_REQUEST, "the stanza exceeds " + MAX_STANZA_BYTES + " bytes");
        } else if (stanza instanceof Presence presence) {
            if (presence.type() == Presence.Type.AVAILABLE && from instanceof FullJid client) {
                presence(presence, client, call, sender);
            }
        } else if (call == null || sender == null) {
            refuse(stanza, NOT_IN_CALL);
        } else if (stanza instanceof Message message && !message.isError()) {
            chat(message, call, sender);
        } else if (stanza instanceof Iq iq) {
            iq(iq, call, sender);
        }
    }

    private void presence(
            Presence presence, FullJid from, @Nullable HostedCall call, @Nullable CallParticipant sender) {
        ParticipantState state = ParticipantState.of(presence);
        Element ticket = presence.child("ticket", CallsFeature.NAMESPACE);
        if (state == null) {
            refuseInvalid(presence, from, Condition.JID_MALFORMED, ParticipantState.NAME_RULE);
        } else if (!limiter.tryAcquire(from, Limit.BROADCASTS)) {
            refuse(presence, RATE_LIMITED);
        } else if (ticket != null) {
            join(presence, from, ticket.text(), state, sender);
        } else if (call != null && sender != null) {
            call.update(sender, state);
        } else {
            refuse(presence, StanzaError.of(Condition.REGISTRATION_REQUIRED, "joining this call needs a ticket"));
        }
    }

    private void join(
            Presence presence, FullJid from, String text, ParticipantState state, @Nullable CallParticipant sender) {
        AdmissionTicket ticket = calls.tickets.verify(text, from);
        Jid to = Objects.requireNonNull(presence.to());
        if (ticket == null
                || !ticket.call().equals(to.local())
                || !ticket.nickname().equals(to.resource())) {
            refuseInvalid(presence, from, Condition.NOT_AUTHORIZED, "the ticket is not valid for you or for this call");
            return;
        }
        if (sender != null && sender.session().equals(ticket.nonce())) {
            return; // Ignore a duplicate join, which a node can deliver after a failover.
        }
        String objection = calls.tickets.use(ticket);
        if (objection != null) {
            refuseInvalid(presence, from, Condition.NOT_AUTHORIZED, objection);
            return;
        }
        HostedCall call = calls.open(ticket);
        if (call == null || (call.isFull() && call.participant(ticket.nickname()) == null)) {
            refuse(presence, StanzaError.of(Condition.RESOURCE_CONSTRAINT, "this call is full"));
        } else if (call.hasRemoved(ticket.account()) && !ticket.owner()) {
            refuse(presence, StanzaError.of(Condition.FORBIDDEN, "the owner has removed you from this call"));
        } else if (call.isLocked() && ticket.kind() == AdmissionTicket.Kind.ENTRY && !ticket.owner()) {
            refuse(presence, StanzaError.of(Condition.NOT_ALLOWED, "this call is locked"));
        } else {
            CallParticipant participant = new CallParticipant(from, ticket, state);
            participant.lastHeardNanos = calls.nanoTime.getAsLong();
            call.enter(participant, calls.tickets.receipt(ticket));
        }
    }

    private void chat(Message message, HostedCall call, CallParticipant sender) {
        Element body = message.child("body", Namespaces.CLIENT);
        String text = body == null ? "" : body.text();
        if (message.type() != Message.Type.GROUPCHAT || !call.jid().equals(message.to())) {
            refuse(
                    message,
                    StanzaError.of(
                            Condition.NOT_ALLOWED,
                            "private messages are not allowed in a call; send the message to all participants"));
        } else if (text.length() > MAX_CHAT_CHARS) {
            refuseInvalid(
                    message,
                    sender.jid(),
                    Condition.BAD_REQUEST,
                    "a message has at most " + MAX_CHAT_CHARS + " characters");
        } else if (!limiter.tryAcquire(sender.jid(), Limit.BROADCASTS)) {
            refuse(message, RATE_LIMITED);
        } else if (!text.isBlank()) {
            call.chat(sender, message.id(), text);
        }
    }

    private void iq(Iq iq, HostedCall call, CallParticipant sender) {
        String nickname = Objects.requireNonNull(iq.to()).resource();
        if (nickname != null) {
            CallParticipant recipient = call.participant(nickname);
            if (recipient == null) {
                refuse(iq, StanzaError.of(Condition.ITEM_NOT_FOUND, "this participant has left"));
            } else {
                call.media().forward(call, sender, recipient, iq);
            }
        } else if (iq.isRequest()) {
            Element moderation = iq.child("moderate", CallsFeature.NAMESPACE);
            if (moderation == null) {
                call.media().request(call, sender, iq);
            } else {
                moderate(iq, moderation, call, sender);
            }
        }
    }

    private void moderate(Iq iq, Element request, HostedCall call, CallParticipant sender) {
        String action = String.valueOf(request.attribute("action"));
        CallParticipant target = call.participant(request.attribute("nickname"));
        if (!sender.isOwner()) {
            refuseInvalid(iq, sender.jid(), Condition.FORBIDDEN, "only the owner of the space may moderate");
        } else if (!limiter.tryAcquire(sender.jid(), Limit.BROADCASTS)) {
            refuse(iq, RATE_LIMITED);
        } else if (action.equals("lock") || action.equals("unlock")) {
            boolean locked = action.equals("lock");
            record(iq, call, "locked", String.valueOf(locked), () -> call.lock(locked));
        } else if (!action.equals("mute") && !action.equals("remove")) {
            call.refuseInvalid(sender, iq, "the action must be mute, remove, lock or unlock");
        } else if (target == null) {
            refuse(iq, StanzaError.of(Condition.ITEM_NOT_FOUND, "this participant has left"));
        } else if (action.equals("mute")) {
            call.notify(target, Element.of("muted", CallsFeature.NAMESPACE).build());
            call.update(target, target.state().muted());
            call.send(iq.result());
        } else if (target.isOwner()) {
            refuse(iq, StanzaError.of(Condition.NOT_ALLOWED, "the owner cannot be removed"));
        } else {
            Jid account = target.jid().bare();
            record(
                    iq,
                    call,
                    "remove",
                    account.toString(),
                    () -> List.copyOf(call.participants()).stream()
                            .filter(each -> each.jid().bare().equals(account))
                            .forEach(each -> call.leave(each, Departure.REMOVED)));
        }
    }

    /**
     * Records a moderation action in the cluster and applies it only after the confirmation, so that the action
     * survives the loss of this bridge.
     */
    private void record(Iq iq, HostedCall call, String attribute, String value, Runnable apply) {
        Element request = CallRegistry.request("moderate", call)
                .attribute(attribute, value)
                .build();
        calls.link.ask(Iq.Type.SET, request).whenComplete((answer, failure) -> {
            if (failure != null || answer.isError()) {
                refuse(iq, StanzaError.of(Condition.RESOURCE_CONSTRAINT, "the server did not confirm this; try again"));
                return;
            }
            log.info("call {}: {} set {}={}", call.id(), iq.from(), attribute, value);
            apply.run();
            call.send(iq.result());
            calls.synchronize(call);
        });
    }

    private void refuseInvalid(Stanza stanza, Jid from, Condition condition, String reason) {
        limiter.tryAcquire(from, Limit.INVALID);
        log.warn("refused a stanza from {}: {}", from.bare(), reason);
        refuse(stanza, StanzaError.of(condition, reason));
    }

    private void refuse(Stanza stanza, StanzaError error) {
        Stanza refusal = stanza instanceof Iq iq && !iq.isRequest() ? null : error.error(stanza);
        if (refusal != null) {
            calls.link.send(refusal);
        }
    }
}
