package org.trestle.bridge.call;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.bridge.call.HostedCall.Departure;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Handles the stanzas that the bridge receives. No sender is trusted. Confined to the bridge's event loop. */
public final class CallStanzaHandler {
    static final int MAX_CHAT_CHARS = 2000;

    private static final Logger log = LoggerFactory.getLogger(CallStanzaHandler.class);
    private static final int MAX_STANZA_BYTES = 128 << 10;
    private static final int MAX_ID_CHARS = 100;
    private static final int FORWARDED_BYTES_PER_STANZA = 1024;
    private static final int PRESENCE_BYTES = 400;
    private static final StanzaError RATE_LIMITED =
            StanzaError.of(Condition.POLICY_VIOLATION, "too many requests; wait a minute");
    static final StanzaError NOT_IN_CALL = StanzaError.of(Condition.NOT_ACCEPTABLE, "you are not in this call");

    private final CallRegistry calls;
    private final BridgeLimits limits;
    private final ModerationHandler moderation;
    private final InvitationHandler invitations;

    /** The ticket of each client whose join waits for the node's answer. A departure cancels the join. */
    private final Map<Jid, AdmissionTicket> joining = new HashMap<>();

    public CallStanzaHandler(CallRegistry calls) {
        this.calls = calls;
        this.limits = calls.limits;
        this.moderation = new ModerationHandler(calls);
        this.invitations = new InvitationHandler(calls);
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
        if (isDeparture(stanza, sender)) {
            joining.computeIfPresent(from, (client, ticket) -> ticket.call().equals(to.local()) ? null : ticket);
            if (call != null && sender != null) {
                Element leave = stanza.child("leave", CallProtocol.NAMESPACE);
                Departure reason = leave != null && "media".equals(leave.attribute("cause"))
                        ? Departure.MEDIA_FAILED
                        : Departure.LEFT;
                call.leave(sender, sender.holdsSeat && leave == null ? Departure.SUSPENDED : reason);
                if (leave != null && sender.isModerator()) {
                    call.succession.handOver(leave.attribute("successor"));
                }
                calls.synchronize(call);
            }
        } else if (to.local() == null) {
            toBridge(stanza, from);
        } else if (limits.admitsStanza(from, weight(stanza, to))) {
            toCall(stanza, from, call, sender);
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

    private static boolean isDeparture(Stanza stanza, @Nullable CallParticipant sender) {
        if (stanza instanceof Presence presence) {
            return presence.type() == Presence.Type.UNAVAILABLE || presence.isError();
        }
        return stanza instanceof Iq iq
                && iq.isError()
                && sender != null
                && iq.id().equals(sender.pingId);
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
                from.local() == null && from.domain().equals(calls.link.server().domain());
        if (!fromServer && !limits.admitsStanza(from, 1)) {
            return;
        }
        Element control = iq.child("control", CallProtocol.NAMESPACE);
        if (control != null) {
            StanzaError refusal = OperatorRequestHandler.handle(calls, from, control);
            if (refusal == null) {
                calls.link.send(iq.result());
            } else {
                refuse(iq, refusal);
            }
        } else if (iq.child("ping", CallRegistry.PING) != null
                || (fromServer && iq.child("services", "urn:xmpp:extdisco:2") != null)) {
            calls.link.send(iq.result());
        } else {
            boolean isLookup = iq.child("join", CallProtocol.NAMESPACE) != null;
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
        } else if (limits.hasSentTooManyInvalid(from)) {
            refuse(stanza, RATE_LIMITED);
        } else if (stanza.payload().length > MAX_STANZA_BYTES) {
            refuseInvalid(stanza, from, Condition.BAD_REQUEST, "the stanza exceeds " + MAX_STANZA_BYTES + " bytes");
        } else {
            dispatch(stanza, from, call, sender);
        }
    }

    private void dispatch(Stanza stanza, Jid from, @Nullable HostedCall call, @Nullable CallParticipant sender) {
        switch (stanza) {
            case Presence presence -> {
                if (presence.type() == Presence.Type.AVAILABLE && from instanceof FullJid client) {
                    presence(presence, client, call, sender);
                }
            }
            case Message message
            when call != null && sender != null && !sender.isWaiting() -> {
                if (!message.isError()) {
                    chat(message, call, sender);
                }
            }
            case Iq iq when call != null && sender != null && !sender.isWaiting() -> iq(iq, call, sender);
            case Message _, Iq _ -> refuse(stanza, NOT_IN_CALL);
        }
    }

    private void presence(
            Presence presence, FullJid from, @Nullable HostedCall call, @Nullable CallParticipant sender) {
        ParticipantState state = ParticipantState.of(presence);
        Element ticket = presence.child("ticket", CallProtocol.NAMESPACE);
        if (state == null) {
            refuseInvalid(presence, from, Condition.JID_MALFORMED, ParticipantState.NAME_RULE);
        } else if (!limits.admitsBroadcast(from)) {
            refuse(presence, RATE_LIMITED);
        } else if (ticket != null) {
            join(presence, from, ticket, state, sender);
        } else if (call != null && sender != null) {
            if (limits.admitsOutput(call, call.participants().size(), PRESENCE_BYTES)) {
                call.update(sender, state);
                calls.synchronize(call);
            } else {
                refuse(presence, RATE_LIMITED);
            }
        } else {
            refuse(presence, StanzaError.of(Condition.REGISTRATION_REQUIRED, "joining this call needs a ticket"));
        }
    }

    private void join(
            Presence presence, FullJid from, Element proof, ParticipantState state, @Nullable CallParticipant sender) {
        AdmissionTicket ticket = calls.tickets.verify(proof.text(), from);
        Jid to = Objects.requireNonNull(presence.to());
        if (ticket == null
                || !ticket.call().equals(to.local())
                || !ticket.nickname().equals(to.resource())) {
            refuseInvalid(presence, from, Condition.NOT_AUTHORIZED, "the ticket is not valid for you or for this call");
            return;
        }
        if (ticket.equals(joining.get(from))
                || (sender != null && sender.session().equals(ticket.nonce()))) {
            return; // Ignore a duplicate join, which a node can deliver after a failover.
        }
        String objection = calls.tickets.use(ticket);
        if (objection != null) {
            refuseInvalid(presence, from, Condition.NOT_AUTHORIZED, objection);
            return;
        }
        CallEntrance.Request request = new CallEntrance.Request(
                from, ticket, calls.tickets.receipt(ticket), state, "true".equals(proof.attribute("hold")));
        HostedCall running = calls.find(ticket.call());
        if (running != null
                && running.seats.find(ticket.nickname()) != null
                && running.rules().accepts(ticket.grant())) {
            joining.remove(from);
            enter(presence, running, request);
            return;
        }
        // A newcomer is judged by the cluster's current rules, which may be newer than both its ticket and the last
        // heartbeat.
        joining.put(from, ticket);
        calls.open(ticket).whenComplete((call, failure) -> {
            boolean wanted = joining.remove(from, ticket);
            if (wanted && failure == null) {
                enter(presence, call, request);
            } else if (wanted) {
                refuse(
                        presence,
                        StanzaError.of(
                                Condition.RECIPIENT_UNAVAILABLE,
                                "this bridge cannot host the call now; ask for a new ticket"));
            } else if (failure == null) {
                calls.synchronize(call);
            }
        });
    }

    private void enter(Presence presence, HostedCall call, CallEntrance.Request request) {
        StanzaError refusal = call.entrance.join(request);
        if (refusal != null) {
            refuse(presence, refusal);
        }
        calls.synchronize(call);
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
        } else if (!text.isBlank()) {
            Payload copy =
                    Payload.of(Element.of("body", Namespaces.CLIENT).text(text).build());
            if (limits.admitsBroadcast(sender.jid()) && limits.admitsChat(call, copy.bytes().length)) {
                call.chat(sender, message.id(), copy);
            } else {
                refuse(message, RATE_LIMITED);
            }
        }
    }

    private void iq(Iq iq, HostedCall call, CallParticipant sender) {
        String nickname = Objects.requireNonNull(iq.to()).resource();
        if (nickname != null) {
            CallParticipant recipient = call.participant(nickname);
            if (recipient == null) {
                refuse(iq, StanzaError.of(Condition.ITEM_NOT_FOUND, "this participant has left"));
            } else if (!limits.admitsOutput(call, 1, iq.payload().length)) {
                refuse(iq, RATE_LIMITED);
            } else {
                call.media().forward(call, sender, recipient, iq);
            }
        } else if (iq.isRequest()) {
            Element moderate = iq.child("moderate", CallProtocol.NAMESPACE);
            Element invitation = iq.child("invitation", CallProtocol.NAMESPACE);
            if (moderate == null && invitation == null) {
                call.media().request(call, sender, iq);
            } else if (!limits.admitsBroadcast(sender.jid())
                    || !limits.admitsOutput(call, call.participants().size(), PRESENCE_BYTES)) {
                refuse(iq, RATE_LIMITED);
            } else if (moderate != null) {
                moderation.handle(iq, moderate, call, sender);
                calls.synchronize(call);
            } else if (invitation != null) {
                invitations.handle(iq, invitation, call, sender);
            }
        }
    }

    private void refuseInvalid(Stanza stanza, Jid from, Condition condition, String reason) {
        limits.countInvalid(from);
        log.warn("refused a stanza from {}: {}", from.bare(), reason);
        refuse(stanza, StanzaError.of(condition, reason));
    }

    private void refuse(Stanza stanza, StanzaError error) {
        Stanza refusal = stanza instanceof Iq iq && !iq.isRequest() ? null : error.error(stanza);
        if (refusal != null && limits.admitsRefusal()) {
            calls.link.send(refusal);
        }
    }
}
