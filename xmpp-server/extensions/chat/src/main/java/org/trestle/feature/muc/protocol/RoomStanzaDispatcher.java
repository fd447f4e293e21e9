package org.trestle.feature.muc.protocol;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.commit.JoinScheduler;
import org.trestle.feature.muc.commit.RoomCommitter;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.BanReasonStore;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.form.DataForm;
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
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.archive.ArchiveRequest;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;
import org.trestle.xmpp.endpoint.order.StanzaPath;
import org.trestle.xmpp.session.UserSession;

/**
 * Dispatches the stanzas that are addressed to a room service, a room or an occupant. Runs on the sender's event loop.
 */
public final class RoomStanzaDispatcher {
    /** The error conditions with which a server or client reports that an occupant is unreachable (XEP-0045 18.2). */
    private static final Set<Condition> GONE = EnumSet.of(
            Condition.GONE,
            Condition.ITEM_NOT_FOUND,
            Condition.RECIPIENT_UNAVAILABLE,
            Condition.REDIRECT,
            Condition.REMOTE_SERVER_NOT_FOUND,
            Condition.REMOTE_SERVER_TIMEOUT,
            Condition.SERVICE_UNAVAILABLE,
            Condition.JID_MALFORMED);

    private final RoomStore store;
    private final List<RoomExtension> extensions;
    private final RoomCommitter committer;
    private final JoinScheduler joins;
    private final RoomPresenceHandler presenceHandler;
    private final RoomMessageHandler messageHandler;
    private final RoomFormDispatcher forms;
    private final RoomAdminHandler adminHandler;
    private final RoomOwnerHandler ownerHandler;
    private final RoomIqHandler queries;
    private final MeetingChatEdits meetingChat;
    private final StanzaRouter router;
    private final Timers timers;

    /** @param extensions a thread-safe list to which features may still add */
    public RoomStanzaDispatcher(
            RoomStore store,
            List<RoomExtension> extensions,
            RoomCommitter committer,
            JoinScheduler joins,
            RoomPresenceHandler presenceHandler,
            ReservedNicknames names,
            BanReasonStore banReasons,
            StanzaRouter router,
            Timers timers) {
        InviteAndAffiliationMessages notices = new InviteAndAffiliationMessages(store, extensions);
        this.adminHandler = new RoomAdminHandler(store, notices, names, banReasons);
        this.ownerHandler = new RoomOwnerHandler(store, notices, presenceHandler, adminHandler);
        RoomRegistrationHandler registration = new RoomRegistrationHandler(store, names, adminHandler);
        this.store = store;
        this.extensions = extensions;
        this.committer = committer;
        this.joins = joins;
        this.presenceHandler = presenceHandler;
        this.messageHandler = new RoomMessageHandler(store, notices, router);
        this.forms = new RoomFormDispatcher(new VoiceRequestHandler(adminHandler), registration);
        this.queries = new RoomIqHandler(
                store, extensions, committer, adminHandler, ownerHandler, names, registration, router);
        this.meetingChat = new MeetingChatEdits(store);
        this.router = router;
        this.timers = timers;
    }

    /** Returns the change with which an operator sets an affiliation, or null if nothing changes. */
    public @Nullable Change affiliate(LiveRoom live, Jid user, Affiliation to, String reason) throws RoomException {
        return adminHandler.affiliate(live, user, to, reason);
    }

    /** Returns the change with which an operator creates a room. */
    public Change create(LiveRoom live, @Nullable BareJid owner, Map<String, String> settings) throws RoomException {
        return ownerHandler.create(live, owner, settings);
    }

    /** Returns the change with which an operator configures a room. */
    public Change configure(LiveRoom live, Map<String, String> settings) throws RoomException {
        return ownerHandler.configure(live, settings);
    }

    static Jid from(Stanza stanza) {
        Jid from = stanza.from();
        if (from == null) {
            throw new IllegalArgumentException("a stanza for a room must have a sender");
        }
        return from;
    }

    /** Returns the path that {@link #handle} takes for this stanza. */
    public StanzaPath pathOf(Stanza stanza, Jid to) {
        return switch (stanza) {
            case Presence _ -> StanzaPath.ROOM_CHANGE;
            case Message message when message.isError() -> StanzaPath.ROOM_CHANGE;
            case Message message -> to instanceof BareJid room ? pathToRoom(message, room) : StanzaPath.FORWARDED;
            case Iq _ when to instanceof FullJid -> StanzaPath.FORWARDED;
            case Iq iq ->
                iq.type() == Iq.Type.SET && !iq.content().hasChild("query", ArchiveRequest.NAMESPACE)
                        ? StanzaPath.CHANGE
                        : StanzaPath.ROOM_QUERY;
        };
    }

    private StanzaPath pathToRoom(Message message, BareJid room) {
        if (message.type() != Message.Type.GROUPCHAT) {
            return StanzaPath.CHANGE;
        }
        // A client's stanza has no sender yet, so any message to a locked room may be the one that unlocks it.
        Room state = store.at(room).room();
        return MucElements.isSubject(message) || isModeration(message, room) || (state != null && state.locked())
                ? StanzaPath.ROOM_CHANGE
                : StanzaPath.ROOM_MESSAGE;
    }

    /** Returns the users whose affiliation a stanza names, or null if it depends on other rooms or may invite somebody. */
    public static @Nullable List<Jid> otherUsersAffectedBy(Stanza stanza, Jid to) {
        if (to.local() == null) {
            return stanza instanceof Iq && stanza.content().hasChild("query", RoomDiscovery.INFO) ? List.of() : null;
        }
        if (to instanceof FullJid) {
            return List.of();
        }
        return switch (stanza) {
            case Presence _ -> List.of();
            case Message message -> message.type() == Message.Type.GROUPCHAT ? List.of() : null;
            case Iq iq -> usersNamedBy(iq);
        };
    }

    private static @Nullable List<Jid> usersNamedBy(Iq iq) {
        Element query = iq.content().hasChild("query", MucElements.ADMIN) ? iq.child("query", MucElements.ADMIN) : null;
        List<Jid> named = query == null
                ? List.of()
                : query.children().stream()
                        .map(item -> item.attribute("jid"))
                        .filter(Objects::nonNull)
                        .map(Jid::parse)
                        .filter(Objects::nonNull)
                        .toList();
        return named.stream().anyMatch(each -> each.local() == null) ? null : named;
    }

    public void handle(Stanza stanza, Jid to, @Nullable StanzaSource source) {
        if (stanza instanceof Iq iq && to instanceof FullJid occupant && OccupantVCardPepForwarder.isReply(iq)) {
            queries.forwardAccountReply(iq, occupant);
            return;
        }
        if (!(source instanceof ConnectedPeer sender)) {
            // A stanza that did not come from a connection is a bounce that this server has generated. An IQ request
            // must be answered, so its error is passed on. Other bounces need no action, because an unreachable
            // occupant is removed when its session ends.
            if (stanza instanceof Iq iq && iq.isError() && to instanceof FullJid occupant) {
                queries.forwardBounce(iq, occupant);
            }
            return;
        }
        try {
            committer.admit(stanza, sender);
            switch (stanza) {
                case Presence presence ->
                    presence(
                            new Presence(
                                    presence.type(),
                                    presence.to(),
                                    presence.from(),
                                    presence.id(),
                                    presence.lang(),
                                    permitted(stanza, to)),
                            to,
                            sender);
                case Message message ->
                    message(
                            new Message(
                                    message.type(),
                                    message.to(),
                                    message.from(),
                                    message.id(),
                                    message.lang(),
                                    permitted(stanza, to)),
                            to,
                            sender);
                case Iq iq -> queries.handle(iq, to, sender);
            }
        } catch (RoomException refused) {
            committer.refuseCurrent(stanza, sender, refused);
        }
    }

    private Payload permitted(Stanza stanza, Jid to) {
        return to.local() == null ? stanza.content() : store.rules(to.domain()).withoutReserved(stanza);
    }

    private long now() {
        return timers.now().toEpochMilli();
    }

    private void presence(Presence presence, Jid to, ConnectedPeer sender) throws RoomException {
        if (presence.type() == Presence.Type.AVAILABLE) {
            RoomException.when(
                    !(to instanceof FullJid), Condition.JID_MALFORMED, "a nickname is required: room@service/nickname");
            FullJid as = (FullJid) to;
            if (missedRemoval(presence, as, sender)) {
                sender.deliver(RoomPresenceHandler.gone(as, from(presence)), null);
            } else {
                available(presence, as, sender);
            }
        } else if (presence.isError() || (presence.type() == Presence.Type.UNAVAILABLE && !isHeld(to, sender))) {
            byte[] content = presence.isError() ? new byte[0] : MucElements.sanitizedContent(presence);
            leave(presence, to, sender, content, presence.isError() ? List.of(307, 333) : List.of());
        }
    }

    /**
     * Returns whether the sender of unavailable presence stays in the room for a successor. That applies only to the copy of a
     * broadcast, during which the session still lists its directed presence (RFC 6121 4.6.3).
     */
    private boolean isHeld(Jid to, ConnectedPeer sender) {
        if (!(to instanceof FullJid address
                && sender instanceof UserSession session
                && session.presenceState().hasDirectedPresenceTo(to))) {
            return false;
        }
        LiveRoom live = store.at(address.bareJid());
        Occupant occupant = live.occupantOf(session.id());
        return occupant != null && store.rules(live).holdForSuccessor(occupant);
    }

    /**
     * Returns whether the sender has been removed from the room without noticing. Such a client sends ordinary presence
     * updates, which lack the MUC element of a join request (XEP-0045 7.2.1).
     */
    private boolean missedRemoval(Presence presence, FullJid as, ConnectedPeer sender) {
        return store.at(as.bareJid()).hasExpelled(store.sessionOf(presence, sender))
                && presence.child("x", MucElements.NAMESPACE) == null;
    }

    private void available(Presence presence, FullJid as, ConnectedPeer sender) {
        LiveRoom live = store.at(as.bareJid());
        boolean isOccupant = live.occupantOf(store.sessionOf(presence, sender)) != null;
        boolean isUpdate = isOccupant || presence.child("x", MucElements.NAMESPACE) == null;
        int number = presenceNumber(sender);
        RoomCommitter.Decision decision = () -> {
            String session = store.sessionOf(presence, sender);
            LiveRoom current = store.at(as.bareJid());
            return isResentPresence(as.bareJid(), sender, session, number)
                            || isStale(current, presence, sender, session, isUpdate)
                    ? null
                    : presenceHandler.available(current, presence, session, number, as.resource(), now());
        };
        if (!isOccupant || presence.child("x", MucElements.NAMESPACE) != null) {
            committer.join(presence, sender, as.bareJid(), joins, decision);
        } else {
            committer.change(presence, sender, decision, () -> {});
        }
    }

    /** Returns the sequence number of the presence being routed, or 0 if its sender cannot resend it. */
    private static int presenceNumber(ConnectedPeer sender) {
        return keepsNumbers(sender) ? sender.sequenceNumber() : 0;
    }

    /** Returns whether the sender may resend its stanzas with the same session and sequence numbers. */
    private static boolean keepsNumbers(ConnectedPeer sender) {
        return (sender instanceof UserSession && sender.isResumable()) || isConnector(sender);
    }

    private static boolean isConnector(ConnectedPeer sender) {
        return ConnectorSessions.isSession(sender.sessionId());
    }

    private static boolean hasMigrated(ConnectedPeer sender) {
        return sender instanceof UserSession session && session.hasMigrated();
    }

    /** Returns whether the sender's previous node has already committed the presence with this sequence number. */
    private boolean isResentPresence(BareJid room, ConnectedPeer sender, String session, int number) {
        return (hasMigrated(sender) || isConnector(sender))
                && (store.at(room).isPresenceCommitted(session, number)
                        || store.departures().covers(session, room, number));
    }

    /**
     * Returns whether a queued presence must be dropped because its session has ended in the meantime. Processing it
     * would put that session back into the room, or displace a newer session with the same full JID.
     */
    private static boolean isStale(
            LiveRoom live, Presence presence, ConnectedPeer sender, String session, boolean isUpdate) {
        return sender.isClosed()
                && live.occupantOf(session) == null
                && (isUpdate
                        || live.occupants().stream().anyMatch(each -> each.jid().equals(presence.from())));
    }

    private void leave(Stanza stanza, Jid to, ConnectedPeer sender, byte[] content, List<Integer> codes) {
        if (to.bare() instanceof BareJid room) {
            int number = presenceNumber(sender);
            RoomCommitter.Decision decision = () -> {
                String session = store.sessionOf(stanza, sender);
                return isResentPresence(room, sender, session, number)
                        ? null
                        : presenceHandler.leave(
                                store.at(room),
                                session,
                                content,
                                codes,
                                RoomEventSourceStanza.of(stanza, session, number));
            };
            committer.change(stanza, sender, decision, () -> {});
        }
    }

    private boolean isModeration(Message message, BareJid room) {
        return store.rules(room.domain()).areMeetings() && MeetingChatEdits.isModeration(message);
    }

    private void message(Message message, Jid to, ConnectedPeer sender) throws RoomException {
        if (to instanceof BareJid meeting && isModeration(message, meeting)) {
            committer.change(
                    message,
                    sender,
                    () -> meetingChat.moderate(store.at(meeting), message, store.sessionOf(message, sender), now()),
                    () -> {});
            return;
        }
        for (RoomExtension each : extensions) {
            each.checkMessage(message);
        }
        if (message.isError()) {
            if (reportsUnreachable(message)) {
                leave(message, to, sender, new byte[0], List.of(307, 333));
            }
        } else if (to instanceof FullJid one) {
            messageHandler.privateMessage(store.at(one.bareJid()), message, sender, one.resource());
        } else if (to instanceof BareJid room) {
            toRoom(store.rules(to.domain()).areMeetings() ? withId(message, sender) : message, room, sender);
        } else if (!store.rules(to.domain()).handleServiceMessage(message, sender)) {
            throw new RoomException(
                    Condition.SERVICE_UNAVAILABLE, "the room service does not accept messages; send them to a room");
        }
    }

    /**
     * Adds an ID to a groupchat message that has none, because reactions and replies in a meeting refer to messages by
     * ID. The ID stays the same if the client resends the message through another node, and does not reveal the
     * session.
     */
    private static Message withId(Message message, ConnectedPeer sender) {
        if (message.id() != null || message.type() != Message.Type.GROUPCHAT) {
            return message;
        }
        int number = sender.sequenceNumber();
        String scope = FederationGateway.isRemoteSession(sender.id()) ? sender.sequenceId() : sender.sessionId();
        UUID id = number == 0
                ? UUID.randomUUID()
                : UUID.nameUUIDFromBytes((scope + ' ' + number).getBytes(StandardCharsets.UTF_8));
        return new Message(
                message.type(), message.to(), message.from(), id.toString(), message.lang(), message.content());
    }

    private static boolean reportsUnreachable(Message error) {
        Element errorElement = error.child("error", Namespaces.CLIENT);
        return errorElement != null
                && GONE.stream()
                        .anyMatch(each -> errorElement.child(each.elementName(), Namespaces.STANZA_ERRORS) != null);
    }

    private void toRoom(Message message, BareJid room, ConnectedPeer sender) {
        boolean unlocks = RoomMessageHandler.unlocks(store.at(room), message);
        Commit commit = message.type() == Message.Type.GROUPCHAT
                ? groupchat(message, room, sender, unlocks)
                : () -> formOrInvitation(message, room, sender);
        if (unlocks) {
            sender.deferAckUntil(committer
                    .changeForAll(
                            message,
                            sender,
                            store.at(room),
                            () -> messageHandler.unlock(store.at(room), message),
                            () -> {})
                    .thenCompose(unlocked -> commit.start()));
        } else if (message.type() == Message.Type.GROUPCHAT) {
            commit.start();
        } else {
            sender.deferAckUntil(commit.start());
        }
    }

    /** A prepared commit, which reports its own failure to the sender. */
    private interface Commit {
        CompletionStage<?> start();
    }

    /** Prepares the commit of a groupchat message, which may be started after the stanza has been routed. */
    private Commit groupchat(Message message, BareJid room, ConnectedPeer sender, boolean unlocks) {
        // Read the sequence number now, because it is available only while this stanza is being routed.
        StreamPosition position = RoomCommitter.positionOf(sender);
        boolean isRemote = FederationGateway.isRemoteSession(sender.id());
        // After a session has been resumed on this node, a resent message may already have been committed through the
        // previous node.
        boolean mayBeDuplicate = hasMigrated(sender) || isConnector(sender) || (isRemote && position.mayBeResent());
        // A remote occupant outlives its server's streams, so the stream and not the room keeps its highest number.
        // That excludes a message that unlocks the room, because those of the stream's other senders can overtake it.
        int number = isRemote ? 0 : position.sequenceNumber();
        StreamPosition serverStream = isRemote && !unlocks ? position : null;
        if (sender instanceof UserSession client && client.wasCommitted(number)) {
            return () -> CompletableFuture.completedFuture(null);
        }
        RoomCommitter.Decision decision = () -> {
            LiveRoom live = store.at(room);
            String session = store.sessionOf(message, sender);
            Occupant occupant = live.occupantOf(session);
            Message whole = occupant == null ? message : store.rules(live).message(occupant, message);
            return mayBeDuplicate
                            && (live.isCommitted(session, whole, number)
                                    || store.departures().covers(session, room, number))
                    ? null
                    : messageHandler.groupchat(
                            live,
                            whole,
                            session,
                            sender.principal(),
                            number,
                            keepsNumbers(sender),
                            serverStream,
                            now());
        };
        return () -> MucElements.isSubject(message)
                ? committer.change(message, sender, decision, () -> {})
                : committer.commitMessage(
                        message, sender, position, store.at(room).isLarge(), decision);
    }

    private CompletionStage<?> formOrInvitation(Message message, BareJid room, ConnectedPeer sender) {
        List<Message> outgoing = new ArrayList<>();
        List<CompletableFuture<?>> archived = new ArrayList<>();
        CompletionStage<Void> changed = committer.change(
                message,
                sender,
                () -> {
                    outgoing.clear();
                    LiveRoom live = store.at(room);
                    DataForm form = RoomFormDispatcher.in(message);
                    if (form != null) {
                        return forms.handle(live, form, from(message), store.sessionOf(message, sender), outgoing);
                    }
                    Element x = RoomException.ifNull(
                            message.child("x", MucElements.USER),
                            Condition.BAD_REQUEST,
                            "a message to all occupants must have the type groupchat");
                    return messageHandler.invite(live, message, x, store.sessionOf(message, sender), outgoing);
                },
                () -> {
                    StanzaError refusal = InviteAndAffiliationMessages.send(
                            router, message, sender, outgoing, commit -> archived.add(commit.toCompletableFuture()));
                    if (refusal != null) {
                        committer.refuse(message, sender, new RoomException(refusal));
                    }
                });
        return changed.thenCompose(done -> CompletableFuture.allOf(archived.toArray(CompletableFuture<?>[]::new)));
    }
}
