package org.trestle.node.bridge.call;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.node.bridge.link.BridgeClusterLink;
import org.trestle.xmpp.feature.calls.CallsFeature;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * A call on this bridge. Its participants see it as a chat room (XEP-0045). It exists while it has participants; state
 * that must survive a bridge failure is stored in the cluster. Confined to the bridge's event loop.
 */
public final class HostedCall {
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";
    private static final int MAX_REMEMBERED_ENTRIES = 100;

    /** Why a participant is no longer in the call, with the status code of XEP-0045 section 15.6. */
    enum Departure {
        LEFT(null),
        REMOVED("307"),
        /**
         * The bridge has stopped hosting the call. The client then asks the XMPP server whether the call has moved to
         * another bridge or has ended.
         */
        CLOSED("332");

        private final @Nullable String status;

        Departure(@Nullable String status) {
            this.status = status;
        }
    }

    private final String id;
    private final String space;
    private final BareJid jid;
    private final BridgeClusterLink link;
    private final AccountRateLimiter limiter;
    private final String mode;
    private final int capacity;
    private final CallMedia media;
    private final Map<String, CallParticipant> participants = new LinkedHashMap<>();
    private final Set<String> recentMessages = new LinkedHashSet<>();
    private final Set<String> removedAccounts = new LinkedHashSet<>();
    private boolean locked;

    /** Whether this call's participant list has to be reported to the cluster again. */
    boolean needsReport;

    /** Whether a report of the participant list to the cluster is in flight. */
    boolean reporting;

    HostedCall(String id, String space, BridgeClusterLink link, AccountRateLimiter limiter, MediaBackend backend) {
        this.id = id;
        this.space = space;
        this.jid = BareJid.of(id, link.domain().domain());
        this.link = link;
        this.limiter = limiter;
        this.mode = backend.mode();
        this.capacity = backend.capacity();
        this.media = backend.open(this);
    }

    /** Returns the ID of the live call, a UUID. */
    public String id() {
        return id;
    }

    public BareJid jid() {
        return jid;
    }

    /** Returns the participant's occupant JID, which is the address that the other participants see. */
    public FullJid occupantJid(CallParticipant participant) {
        return jid.withResource(participant.nickname());
    }

    /** Returns a live view of the participants, in the order of their arrival. */
    public Collection<CallParticipant> participants() {
        return Collections.unmodifiableCollection(participants.values());
    }

    public @Nullable CallParticipant participant(@Nullable String nickname) {
        return participants.get(nickname);
    }

    public void send(Stanza stanza) {
        link.send(stanza);
    }

    /**
     * Sends a participant an element in a headline message from the call's JID. The browser client passes elements that
     * it does not recognize to its media module.
     */
    public void notify(CallParticipant participant, Element notice) {
        send(Message.of(Message.Type.HEADLINE, jid, participant.jid(), notice));
    }

    /**
     * Asks a participant's browser client to discard its peer connections and rejoin, for example after a media server
     * has restarted.
     */
    public void requestRejoin(CallParticipant participant) {
        notify(participant, Element.of("rejoin", CallsFeature.NAMESPACE).build());
    }

    public void refuse(Stanza stanza, StanzaError error) {
        Stanza refusal = error.error(stanza);
        if (refusal != null) {
            send(refusal);
        }
    }

    /** Refuses a malformed request with {@code bad-request}, and counts it against the sender's limit for invalid input. */
    public void refuseInvalid(CallParticipant from, Iq request, String reason) {
        limiter.tryAcquire(from.jid(), AccountRateLimiter.Limit.INVALID);
        refuse(request, StanzaError.of(Condition.BAD_REQUEST, reason));
    }

    String space() {
        return space;
    }

    CallMedia media() {
        return media;
    }

    boolean isLocked() {
        return locked;
    }

    boolean isFull() {
        return participants.size() >= capacity || media.isSaturated();
    }

    /**
     * Returns whether the call's owner has removed this account from the call. The bridge checks this itself, because a
     * node may have issued an admission ticket to the account before the removal.
     */
    boolean hasRemoved(String account) {
        return removedAccounts.contains(account);
    }

    @Nullable
    CallParticipant sender(Jid from) {
        return participants.values().stream()
                .filter(participant -> participant.jid().equals(from))
                .findFirst()
                .orElse(null);
    }

    /**
     * Adds a participant, replacing its earlier session if it has one. As in XEP-0045, the new participant receives the
     * other participants' presence first and its own presence last.
     */
    void enter(CallParticipant newcomer, String receipt) {
        CallParticipant sameClient = sender(newcomer.jid());
        if (sameClient != null && !sameClient.nickname().equals(newcomer.nickname())) {
            leave(sameClient, Departure.LEFT);
        }
        CallParticipant earlier = participants.put(newcomer.nickname(), newcomer);
        if (earlier != null) {
            media.left(earlier);
        }
        for (CallParticipant other : participants.values()) {
            if (other != newcomer) {
                send(presence(other, newcomer, null));
                send(presence(newcomer, other, null));
            }
        }
        Element joined = Element.of("joined", CallsFeature.NAMESPACE)
                .attribute("mode", mode)
                .attribute("locked", String.valueOf(locked))
                .attribute("receipt", receipt)
                .build();
        send(presence(newcomer, newcomer, joined));
        needsReport = true;
        media.joined(newcomer);
    }

    void update(CallParticipant participant, ParticipantState state) {
        needsReport |= !state.name().equals(participant.state().name());
        participant.state(state);
        participants.values().forEach(recipient -> send(presence(participant, recipient, null)));
        media.updated(participant);
    }

    void leave(CallParticipant participant, Departure reason) {
        if (participants.get(participant.nickname()) != participant) {
            return;
        }
        for (CallParticipant recipient : participants.values()) {
            // Tell all participants about the departure, unless the bridge is closing the call. In that case tell only
            // the departing participant, so that clients keep showing each other while the call moves to another
            // bridge.
            if (recipient == participant || reason != Departure.CLOSED) {
                Element status = status(recipient == participant, reason.status);
                send(Presence.of(Presence.Type.UNAVAILABLE, occupantJid(participant), recipient.jid(), status));
            }
        }
        participants.remove(participant.nickname());
        if (reason == Departure.REMOVED) {
            remember(removedAccounts, participant.jid().bare().toString());
        }
        needsReport = true;
        media.left(participant);
    }

    void close() {
        List.copyOf(participants.values()).forEach(participant -> leave(participant, Departure.CLOSED));
        media.close();
    }

    void lock(boolean value) {
        if (locked != value) {
            locked = value;
            Element notice = Element.of("locked", CallsFeature.NAMESPACE)
                    .attribute("value", String.valueOf(value))
                    .build();
            participants.values().forEach(participant -> notify(participant, notice));
        }
    }

    /** Sends a chat message to all participants. A duplicate message is sent only to its sender, as a confirmation. */
    void chat(CallParticipant from, @Nullable String messageId, String text) {
        boolean duplicate = messageId != null && !remember(recentMessages, from.nickname() + "/" + messageId);
        Payload body =
                Payload.of(Element.of("body", Namespaces.CLIENT).text(text).build());
        for (CallParticipant recipient : duplicate ? List.of(from) : participants.values()) {
            send(new Message(Message.Type.GROUPCHAT, recipient.jid(), occupantJid(from), messageId, null, body));
        }
    }

    private static boolean remember(Set<String> recent, String value) {
        boolean added = recent.add(value);
        if (recent.size() > MAX_REMEMBERED_ENTRIES) {
            recent.remove(recent.iterator().next());
        }
        return added;
    }

    private Presence presence(CallParticipant subject, CallParticipant recipient, @Nullable Element joined) {
        ParticipantState state = subject.state();
        return Presence.of(
                Presence.Type.AVAILABLE,
                occupantJid(subject),
                recipient.jid(),
                Element.of("nick", ParticipantState.NICK).text(state.name()).build(),
                Element.of("media", CallsFeature.NAMESPACE)
                        .attribute("audio", state.audio() ? "on" : "off")
                        .attribute("video", state.video())
                        .build(),
                Element.of("participant", CallsFeature.NAMESPACE)
                        .attribute("session", subject.session())
                        .attribute("owner", subject.isOwner() ? "true" : null)
                        .child(joined)
                        .build(),
                status(subject == recipient, null));
    }

    private static Element status(boolean self, @Nullable String code) {
        Element.Builder x = Element.of("x", MUC_USER);
        if (self) {
            x.child(Element.of("status", MUC_USER).attribute("code", "110").build());
        }
        if (code != null) {
            x.child(Element.of("status", MUC_USER).attribute("code", code).build());
        }
        return x.build();
    }
}
