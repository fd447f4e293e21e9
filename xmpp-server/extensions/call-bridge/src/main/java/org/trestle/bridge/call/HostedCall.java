package org.trestle.bridge.call;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.call.Seat;
import org.trestle.protocol.call.Seat.Role;
import org.trestle.protocol.jid.BareJid;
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

/**
 * A call on this bridge. Its participants see it as a chat room (XEP-0045). It exists while anybody is in it or waits; state
 * that must survive a bridge failure is stored in the cluster. Confined to the bridge's event loop.
 */
public final class HostedCall {
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";
    private static final int MAX_REMEMBERED_ENTRIES = 100;

    /** The optional parts of the protocol that a page may use; see docs/reference/spaces-protocol.md. */
    private static final String FEATURES = "hosting replacement";

    /** Why a session has ended, with the status code of XEP-0045 section 15.6 and the element that names the cause. */
    enum Departure {
        LEFT(null, null),
        /** The client has given up, because its audio and video did not connect. */
        MEDIA_FAILED(null, "media-failed"),
        /** The client has lost its session, or reloads its page. It keeps its seat. */
        SUSPENDED(null, null),
        REMOVED("307", null),
        /** The guest was not admitted from the waiting room. */
        REFUSED("307", "refused"),
        /** The link, passcode or policy from which the admission came has changed. */
        REVOKED("307", "revoked"),
        /** Another session of the same account has taken the seat. */
        REPLACED("307", "replaced"),
        /**
         * The bridge has stopped hosting the call. The client then asks the XMPP server whether the call has moved to
         * another bridge or has ended.
         */
        CLOSED("332", null);

        private final @Nullable String status;
        private final @Nullable String cause;

        Departure(@Nullable String status, @Nullable String cause) {
            this.status = status;
            this.cause = cause;
        }
    }

    final CallSeats seats;
    final CallEntrance entrance;
    final ModeratorSuccession succession;

    private final String id;
    private final String space;
    private final BareJid jid;
    private final BridgeClusterLink link;
    private final BridgeLimits limits;
    private final String mode;
    private final CallMedia media;
    private final Map<String, CallParticipant> participants = new LinkedHashMap<>();
    private final Set<String> recentMessages = new LinkedHashSet<>();
    private final Set<String> removedAccounts = new LinkedHashSet<>();
    private final Set<String> endedSeats = new LinkedHashSet<>();
    private CallRules rules = CallRules.OPEN;

    /** The waiting guests as the moderators know them. */
    private Element announcedWaiting = waitingList(List.of());

    /** The position of {@link #rules} in the order of {@link CallRegistry}'s requests. */
    long rulesSequence;

    /** The last report to the cluster; null if it failed or the cluster does not have it. */
    @Nullable
    Element reported;

    /** Whether a report to the cluster is in flight. */
    boolean reporting;

    /** Whether a request for the rules, caused by a heartbeat, is in flight. */
    boolean refreshing;

    /** @param restored the seats that the cluster has recorded, or null if they are unknown */
    HostedCall(AdmissionTicket first, @Nullable List<Seat> restored, CallRegistry calls, MediaBackend backend) {
        this.id = first.call();
        this.space = first.space();
        this.link = calls.link;
        this.jid = BareJid.of(id, link.domain().domain());
        this.limits = calls.limits;
        this.mode = backend.mode();
        this.seats = new CallSeats(restored == null ? List.of() : restored, calls.nanoTime);
        this.entrance = new CallEntrance(this, backend.capacity(), restored != null, calls.nanoTime);
        this.succession = new ModeratorSuccession(this);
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

    /** Returns a live view of the participants, in the order of their arrival. Waiting guests are not included. */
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
        notify(participant, Element.of("rejoin", CallProtocol.NAMESPACE).build());
    }

    public void refuse(Stanza stanza, StanzaError error) {
        Stanza refusal = error.error(stanza);
        if (refusal != null && limits.admitsRefusal()) {
            send(refusal);
        }
    }

    /** Refuses a malformed request with {@code bad-request}, and counts it against the sender's limit for invalid input. */
    public void refuseInvalid(CallParticipant from, Iq request, String reason) {
        limits.countInvalid(from.jid());
        refuse(request, StanzaError.of(Condition.BAD_REQUEST, reason));
    }

    /** Charges a participant for a request that may cause stanzas to all others. Returns false if it exceeds the rate limit. */
    public boolean admitsBroadcast(CallParticipant from) {
        return limits.admitsBroadcast(from.jid());
    }

    String space() {
        return space;
    }

    CallMedia media() {
        return media;
    }

    CallRules rules() {
        return rules;
    }

    /**
     * Returns whether a moderator has removed this account from the call. The bridge checks this itself, because a
     * node may have issued an admission ticket to the account before the removal.
     */
    boolean hasRemoved(String account) {
        return removedAccounts.contains(account);
    }

    /** Returns whether the seat with this nickname has recently been given up. */
    boolean hasEnded(String nickname) {
        return endedSeats.contains(nickname);
    }

    boolean hasSeat(String account, Role role) {
        return !seats.matching(seat -> seat.role == role && seat.account.equals(account))
                .isEmpty();
    }

    /** Returns the participant or the waiting guest with this real JID, or null. */
    @Nullable
    CallParticipant sender(Jid from) {
        return seats.sessions().stream()
                .filter(session -> session.jid().equals(from))
                .findFirst()
                .orElse(null);
    }

    /** Tells the session in a seat that it is being replaced, unless it is the same client that rejoins. */
    void vacateFor(CallSeats.Entry seat, FullJid successor) {
        CallParticipant earlier = seat.occupant;
        if (earlier != null && !earlier.jid().equals(successor)) {
            send(departure(earlier, earlier, Departure.REPLACED));
        }
    }

    /**
     * Puts a session into its seat, in place of an earlier one. As in XEP-0045, a new participant receives the other
     * participants' presence first and its own presence last. A waiting guest receives only its own.
     */
    void occupy(CallParticipant newcomer) {
        newcomer.seat.occupant = newcomer;
        if (newcomer.isWaiting()) {
            send(presence(
                    newcomer,
                    newcomer,
                    element("waiting").attribute("receipt", newcomer.receipt).build()));
            return;
        }
        if (newcomer.seat.muted) {
            newcomer.state(newcomer.state().muted());
        }
        seats.raiseHand(newcomer.seat, newcomer.state().hand());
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
        Element joined = element("joined")
                .attribute("mode", mode)
                .attribute("features", FEATURES)
                .attribute("locked", String.valueOf(rules.locked()))
                .attribute("waiting-room", String.valueOf(rules.waitingRoom()))
                .attribute("muted", newcomer.seat.muted ? "true" : null)
                .attribute("receipt", newcomer.receipt)
                .build();
        send(presence(newcomer, newcomer, joined));
        sendWaitingList(newcomer);
        newcomer.seat.missed.take().forEach(line -> send(line.to(newcomer)));
        media.joined(newcomer);
    }

    void update(CallParticipant participant, ParticipantState state) {
        boolean changed = !state.equals(participant.state());
        participant.state(state);
        if (!participant.isWaiting()) {
            participant.seat.muted &= !state.audio();
            seats.raiseHand(participant.seat, state.hand());
            if (changed) {
                broadcast(participant);
            } else {
                // Every page confirms a moderator's mute with a presence, which tells the others nothing new.
                send(presence(participant, participant, null));
            }
            media.updated(participant);
        }
    }

    /** Turns a participant's microphone off until the participant turns it on again. */
    void mute(CallParticipant target) {
        target.seat.muted = true;
        notify(target, element("muted").build());
        update(target, target.state().muted());
    }

    void changeRole(CallParticipant participant, Role role) {
        participant.seat.role = role;
        broadcast(participant);
        // Only moderators learn the accounts of the others.
        participants.values().stream()
                .filter(other -> other != participant && other.ticket().isSignedIn())
                .forEach(other -> send(presence(other, participant, null)));
        sendWaitingList(participant);
    }

    private void broadcast(CallParticipant subject) {
        participants.values().forEach(recipient -> send(presence(subject, recipient, null)));
    }

    void leave(CallParticipant session, Departure reason) {
        if (session.seat.occupant != session) {
            return;
        }
        send(departure(session, session, reason));
        if (reason == Departure.SUSPENDED || reason == Departure.CLOSED) {
            seats.vacate(session.seat);
        } else {
            seats.remove(session.seat);
            remember(endedSeats, session.nickname());
        }
        if (participants.remove(session.nickname(), session)) {
            // When the bridge closes the call, the clients keep showing each other while it moves to another bridge.
            if (reason != Departure.CLOSED) {
                participants.values().forEach(recipient -> send(departure(session, recipient, reason)));
            }
            media.left(session);
        }
    }

    /** Ends an admission, whether or not its holder is connected. */
    void end(CallSeats.Entry seat, Departure reason) {
        if (seat.occupant == null) {
            seats.remove(seat);
        } else {
            leave(seat.occupant, reason);
        }
    }

    /** Ends all admissions of an account, and refuses its tickets from now on. */
    void remove(String account) {
        remember(removedAccounts, account);
        seats.matching(seat -> seat.account.equals(account)).forEach(seat -> end(seat, Departure.REMOVED));
    }

    void close() {
        seats.sessions().forEach(session -> leave(session, Departure.CLOSED));
        media.close();
    }

    /** Applies the cluster's rules: announces what has changed, and ends the admissions that have been revoked. */
    void apply(CallRules next) {
        CallRules before = rules;
        rules = next;
        seats.matching(seat -> !next.keeps(seat.nickname, seat.grant)).forEach(seat -> end(seat, Departure.REVOKED));
        if (next.locked() != before.locked()) {
            announce("locked", next.locked());
        }
        if (next.locked() && !before.locked()) {
            seats.expire(CallSeats.RESERVED);
        }
        if (next.waitingRoom() != before.waitingRoom()) {
            announce("waiting-room", next.waitingRoom());
        }
    }

    private void announce(String name, boolean value) {
        Element notice = element(name).attribute("value", String.valueOf(value)).build();
        participants.values().forEach(participant -> notify(participant, notice));
    }

    /** Sends the moderators the list of waiting guests if it has changed. */
    void announceWaiting() {
        Element list = waitingList(seats.waiting());
        if (!list.equals(announcedWaiting)) {
            announcedWaiting = list;
            participants.values().stream().filter(CallParticipant::isModerator).forEach(each -> notify(each, list));
        }
    }

    private void sendWaitingList(CallParticipant participant) {
        if (participant.isModerator() && !announcedWaiting.children().isEmpty()) {
            notify(participant, announcedWaiting);
        }
    }

    private static Element waitingList(List<CallParticipant> guests) {
        Element.Builder list = element("waiting");
        for (CallParticipant guest : guests) {
            list.child(identify(element("guest"), guest, true)
                    .attribute("nickname", guest.nickname())
                    .attribute("name", guest.nameOnArrival)
                    .build());
        }
        return list.build();
    }

    /**
     * Sends a chat message to all participants, and keeps it for those who may return to their seats. A duplicate message is
     * sent only to its sender, as a confirmation.
     */
    void chat(CallParticipant from, @Nullable String messageId, Payload body) {
        MissedChat.Line line = new MissedChat.Line(occupantJid(from), messageId, body);
        if (messageId != null && !remember(recentMessages, from.nickname() + "/" + messageId)) {
            send(line.to(from));
            return;
        }
        participants.values().forEach(recipient -> send(line.to(recipient)));
        seats.matching(seat -> seat.occupant == null && seat.role != Role.WAITING)
                .forEach(seat -> seat.missed.add(line));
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
                Element.of("media", CallProtocol.NAMESPACE)
                        .attribute("audio", state.audio() ? "on" : "off")
                        .attribute("video", state.video())
                        .attribute("screen", state.screen() ? "on" : "off")
                        .attribute("quality", state.quality())
                        .attribute("reduction", state.reduction() == 0 ? null : String.valueOf(state.reduction()))
                        .build(),
                identify(element("participant"), subject, recipient.isModerator())
                        .attribute("session", subject.session())
                        .attribute("owner", subject.isOwner() ? "true" : null)
                        .attribute("moderator", subject.isModerator() ? "true" : null)
                        .attribute("hand", subject.seat.hand == 0 ? null : String.valueOf(subject.seat.hand))
                        .child(joined)
                        .build(),
                status(subject == recipient, null));
    }

    /** States whether the subject is a guest or has signed in. */
    private static Element.Builder identify(Element.Builder element, CallParticipant subject, boolean withAccount) {
        boolean signedIn = subject.ticket().isSignedIn();
        return element.attribute("identity", signedIn ? "user" : "guest")
                .attribute("account", signedIn && withAccount ? subject.ticket().account() : null);
    }

    private Presence departure(CallParticipant subject, CallParticipant recipient, Departure reason) {
        Element status = status(subject == recipient, reason.status);
        Element[] content = reason.cause == null
                ? new Element[] {status}
                : new Element[] {status, element(reason.cause).build()};
        return Presence.of(Presence.Type.UNAVAILABLE, occupantJid(subject), recipient.jid(), content);
    }

    private static Element.Builder element(String name) {
        return Element.of(name, CallProtocol.NAMESPACE);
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
