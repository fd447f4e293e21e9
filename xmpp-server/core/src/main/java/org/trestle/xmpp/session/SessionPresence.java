package org.trestle.xmpp.session;

import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * The presence of one session (RFC 6121 4): its last broadcast, the attributes published in the directory, and the
 * recipients of its directed presence. Confined to the session's event loop.
 */
public final class SessionPresence {
    /**
     * The recipients of directed presence that an unavailable broadcast has recently ended, one on each line. If the client resends
     * the broadcast on another node, they may not have received it.
     */
    private static final SessionAttribute<String> WITHDRAWN =
            SessionAttribute.of("presence-withdrawn", "", text -> text, text -> text);

    /** The sequence number of the client's latest initial or unavailable broadcast. */
    private static final SessionAttribute<Integer> LAST_TRANSITION =
            SessionAttribute.of("presence-at", 0, Integer::valueOf, String::valueOf);

    private static final int MAX_EARLIER_WITHDRAWN = 64;
    private static final long MAX_DIRECTED_BYTES = 512 * 1024;

    /**
     * The fixed heap overhead of tracking one recipient of directed presence, in bytes. A further amount per character
     * of the address is added, because a JID object stores its text in three forms.
     */
    private static final int ADDRESS_BYTES = 200;

    private static final int BYTES_PER_ADDRESS_CHAR = 3;

    private static final StanzaError NO_MEMORY = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the server has no memory to keep this presence; send a smaller one, or try again later");

    private final ClientSession session;
    private final Sessions sessions;
    private final Set<Jid> directed = new LinkedHashSet<>(0);
    private @Nullable Presence last;
    private final AvailabilityPublisher published;

    /** Whether the client has sent unavailable presence with content, such as a status text. */
    private boolean hasSentFarewell;

    private boolean hasWithdrawnSinceMove;
    private boolean carbons;

    SessionPresence(ClientSession session, Sessions sessions) {
        this.session = session;
        this.sessions = sessions;
        this.published = new AvailabilityPublisher(session, sessions);
    }

    /**
     * Updates the directory before a presence is handled, or returns null. Every node thus knows which components must be told
     * when the session ends, even if this node fails as soon as it has sent the presence.
     */
    @Nullable
    CompletionStage<?> prepare(Presence sent) {
        Jid to = sent.to();
        if (sent.type() == Presence.Type.UNAVAILABLE) {
            return to == null
                    ? published.withdraw(
                            SessionAvailabilityCodec.withCarbons(SessionAvailabilityCodec.connected(), carbons))
                    : published.removeComponents(to::equals);
        }
        if (sent.type() != Presence.Type.AVAILABLE
                || to == null
                || !session.sessionContext().broadcasts().isComponent(to)) {
            return null;
        }
        CompletionStage<?> listed = published.addComponent(to);
        return listed == null ? session.sessionContext().recorder().prepare(session, to) : listed;
    }

    /** Returns whether a component address has directed presence that the session's directory entry does not show. */
    public boolean isUnlisted(Jid component) {
        return directed.contains(component) && !published.lists(component);
    }

    /** Runs a task when the content of the client's unavailable presence has reached the other nodes, so that the session's end cannot overtake it. */
    void afterLastPresence(Runnable task) {
        if (hasSentFarewell && session.isNodeAcceptingSessions()) {
            session.context()
                    .router()
                    .paths()
                    .awaitDirectDeliveries(session.loop(), true)
                    .whenComplete((received, failure) -> session.onLoop(task));
        } else {
            task.run();
        }
    }

    /** Handles a presence stanza from the client. */
    void handle(Presence sent) {
        FullJid jid = session.address();
        Jid to = sent.to();
        switch (sent.type()) {
            case AVAILABLE, UNAVAILABLE -> {
                hasSentFarewell |= sent.type() == Presence.Type.UNAVAILABLE && sent.payload().length > 0;
                Presence outgoing = sent.type() == Presence.Type.AVAILABLE
                        ? session.sessionContext().rules().extension().outgoing(session, sent)
                        : sent;
                if (to == null) {
                    broadcast(outgoing.withFrom(jid));
                } else {
                    sendDirected(outgoing, to);
                }
            }
            // RFC 6121 3.1.2: a subscription is between accounts, not resources.
            case SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED -> {
                if (to != null) {
                    session.sessionContext()
                            .rules()
                            .subscription(session, sent.withTo(to.bare()).withFrom(jid.bareJid()));
                }
            }
            case PROBE, ERROR -> {
                if (to != null) {
                    session.route(sent);
                }
            }
        }
    }

    /** Handles directed presence (RFC 6121 4.6). */
    private void sendDirected(Presence sent, Jid to) {
        StanzaError notRecorded = session.sessionContext().recorder().record(session, sent, this::admitsGrowth);
        if (notRecorded != null) {
            bounce(sent, notRecorded);
            return;
        }
        if (JoinedCalls.isAboutCall(session, sent, to)) {
            session.joins().onSent(sent, to);
        }
        if (sent.type() == Presence.Type.UNAVAILABLE) {
            directed.remove(to);
            session.replicateState();
        } else if (!directed.contains(to)) {
            if (isJoinOfEndedSession(to)) {
                return;
            }
            if (!hasRoomFor(to)) {
                bounce(
                        sent,
                        StanzaError.of(
                                StanzaError.Condition.RESOURCE_CONSTRAINT,
                                "this session has reached its limit of directed presence (" + directed.size()
                                        + " addresses)"));
                return;
            }
            if (!admitsGrowth(footprint(to))) {
                bounce(sent, NO_MEMORY);
                return;
            }
            directed.add(to);
            session.replicateState();
        }
        if (hasWithdrawnSinceMove && wasWithdrawnFrom(to)) {
            // A resent broadcast may have undone the first copy, so this one must not count as a duplicate.
            session.context().router().route(sent.withFrom(session.address()), session);
        } else {
            session.route(sent);
        }
    }

    private boolean hasRoomFor(Jid to) {
        return directed.size() < session.context().limits().maxDirected()
                && directedBytes() + footprint(to) <= MAX_DIRECTED_BYTES;
    }

    /** Counts a component's address among the recipients of directed presence. Returns false if there is no room for it. */
    boolean addDirected(Jid to) {
        if (!directed.contains(to) && hasRoomFor(to) && admitsGrowth(footprint(to))) {
            directed.add(to);
            published.addComponent(to);
            session.replicateState();
        }
        return directed.contains(to);
    }

    /**
     * Returns whether a first presence for a component has waited until the session was replaced. The nodes have announced that session's
     * end without this address, so a failure could leave the component with a participant who has gone.
     */
    private boolean isJoinOfEndedSession(Jid to) {
        return !sessions.isBound(session)
                && !session.isHalfClosed()
                && session.sessionContext().broadcasts().isComponent(to);
    }

    /**
     * Handles broadcast presence (RFC 6121 4.2, 4.4, 4.5). The directory is updated first, so that any contact who
     * learns that this resource is available can route stanzas to it.
     */
    private void broadcast(Presence sent) {
        Integer priority = priority(sent);
        if (priority == null && sent.type() == Presence.Type.AVAILABLE) {
            bounce(
                    sent,
                    StanzaError.of(StanzaError.Condition.BAD_REQUEST, "a priority is a whole number from -128 to 127"));
            return;
        }
        if (sent.type() == Presence.Type.AVAILABLE
                && !admitsGrowth(sent.footprint() - (last == null ? 0 : last.footprint()))) {
            bounce(sent, NO_MEMORY);
            return;
        }
        byte[] attributes = SessionAvailabilityCodec.withCarbons(
                priority == null || sent.type() == Presence.Type.UNAVAILABLE
                        ? SessionAvailabilityCodec.connected()
                        : SessionAvailabilityCodec.withInterests(
                                SessionAvailabilityCodec.available(priority), interests()),
                carbons);
        int number = session.sequenceNumber();
        byte[] before = published.attributes();
        if (Arrays.equals(attributes, before)) {
            applyBroadcast(sent, number);
            return;
        }
        CompletionStage<Void> written = published.publish(attributes);
        session.pending(sent, written);
        session.deferAckUntil(written.whenComplete((done, failed) -> session.onLoop(() -> {
            if (failed == null) {
                applyBroadcast(sent, number);
            } else if (!session.willResend()) {
                published.revert(before);
                bounce(sent.withTo(null), StanzaError.of(StanzaError.Condition.INTERNAL_SERVER_ERROR));
            }
        })));
    }

    /** Estimates the heap that the last broadcast presence and the recipients of directed presence occupy, in bytes. */
    long footprint() {
        return (last == null ? 0 : last.footprint())
                + directedBytes()
                + DirectedPresenceRecorder.BYTES_PER_CHAR
                        * session.get(DirectedPresenceRecorder.STATE).length()
                + JoinedCalls.BYTES_PER_CHAR * session.get(JoinedCalls.STATE).length()
                + session.get(WITHDRAWN).length();
    }

    private long directedBytes() {
        long bytes = 0;
        for (Jid address : directed) {
            bytes += footprint(address);
        }
        return bytes;
    }

    private static int footprint(Jid address) {
        return ADDRESS_BYTES + BYTES_PER_ADDRESS_CHAR * address.toString().length();
    }

    private boolean admitsGrowth(long bytes) {
        long now = footprint();
        return session.admission().admitsState(now, now + bytes);
    }

    /** @param number the sequence number of the client's stanza, or 0 */
    private void applyBroadcast(Presence sent, int number) {
        boolean available = sent.type() == Presence.Type.AVAILABLE;
        // A client that logs out closes its stream at once. Its directory entry stays until this has run.
        if (session.willResend() || (session.isClosed() && (available || !sessions.isBound(session)))) {
            return;
        }
        FullJid jid = session.address();
        // The replica may show the effect of a resent broadcast whose stanzas were lost with the previous node.
        boolean mayBeRepeated = number != 0 && session.hasMigrated() && number - session.get(LAST_TRANSITION) <= 0;
        boolean wasAvailable = last != null || (mayBeRepeated && !available);
        if (session.isResumable() && !mayBeRepeated && !(available && wasAvailable)) {
            session.set(LAST_TRANSITION, number);
        }
        last = available ? sent : null;
        if (!available && mayBeRepeated) {
            session.get(WITHDRAWN).lines().map(Jid::of).forEach(directed::add);
        }
        session.replicateState();
        if (!available && !wasAvailable && directed.isEmpty()) {
            return;
        }
        if (available) {
            session.context().router().route(sent.withTo(jid), session);
        }
        if (available || wasAvailable) {
            broadcastToContacts(sent, !wasAvailable, mayBeRepeated);
        }
        if (available) {
            sendMessageOfTheDay();
        } else {
            session.deliver(sent.withTo(jid), null);
            directed.removeIf(to -> wasAvailable && to.resource() == null && isSubscriber(to));
            directed.forEach(to -> session.context().router().route(sent.withTo(to), session));
            rememberWithdrawn();
            directed.clear();
        }
    }

    /** Keeps the earlier addresses too, as far as they fit, because the client may resend several broadcasts. */
    private void rememberWithdrawn() {
        hasWithdrawnSinceMove = session.hasMigrated();
        if (session.isResumable() && !directed.isEmpty()) {
            session.set(
                    WITHDRAWN,
                    Stream.concat(
                                    directed.stream().map(Jid::toString),
                                    session.get(WITHDRAWN).lines().limit(MAX_EARLIER_WITHDRAWN))
                            .distinct()
                            .collect(Collectors.joining("\n")));
        }
    }

    private void broadcastToContacts(Presence sent, boolean initial, boolean mayBeRepeated) {
        PresenceBroadcasts broadcasts = session.sessionContext().broadcasts();
        broadcasts.broadcast(session, sent);
        session.sessionContext().rules().broadcast(session, sent, initial || mayBeRepeated);
        if (last == null) {
            broadcasts.unwatch(session);
        } else if (initial) {
            broadcasts.watch(session);
        }
    }

    /** See {@link PresenceBroadcasts#expectProbe}. */
    public void expectProbe(Jid subscriber) {
        session.sessionContext().broadcasts().expectProbe(session, subscriber);
    }

    /** See {@link PresenceBroadcasts#contactAdded}. */
    public void contactAdded(BareJid contact) {
        session.sessionContext().broadcasts().contactAdded(session, contact);
    }

    /** See {@link PresenceBroadcasts#contactRemoved}. */
    public void contactRemoved(BareJid contact) {
        session.sessionContext().broadcasts().contactRemoved(session, contact);
    }

    /** See {@link PresenceBroadcasts#blockListChanged}. */
    public void blockListChanged(Predicate<Jid> isAffected) {
        session.sessionContext().broadcasts().blockListChanged(session, isAffected);
    }

    /** Sends the message of the day, once per session, as a headline from the domain (RFC 6121 5.2.2). Guests, anonymous users and services get none. */
    private void sendMessageOfTheDay() {
        String text = sessions.messageOfTheDay();
        if (text != null && session.priority() == Priority.ACCOUNT && !session.get(SessionAttribute.MOTD_SENT)) {
            FullJid jid = session.address();
            Element body = Element.of("body", Namespaces.CLIENT).text(text).build();
            session.deliver(Message.of(Message.Type.HEADLINE, Jid.of(jid.domain()), jid, body), null);
        }
        session.set(SessionAttribute.MOTD_SENT, true);
    }

    /** Enables or disables Message Carbons (XEP-0280). The result completes when the directory has the change. */
    public CompletionStage<Void> setCarbons(boolean wanted) {
        carbons = wanted;
        byte[] attributes = SessionAvailabilityCodec.withCarbons(published.attributes(), wanted);
        return Arrays.equals(attributes, published.attributes())
                ? CompletableFuture.completedFuture(null)
                : published.publish(attributes);
    }

    /**
     * Returns the session's encoded PEP notification filter, as published in the session directory. Unavailable
     * presence clears it.
     */
    public byte[] interests() {
        return SessionAvailabilityCodec.interests(published.attributes());
    }

    /**
     * Replaces the encoded PEP notification filter of an available session. The stage completes when the session
     * directory has the change.
     */
    public CompletionStage<Void> setInterests(byte[] interests) {
        byte[] attributes = SessionAvailabilityCodec.withInterests(published.attributes(), interests);
        if (Arrays.equals(attributes, published.attributes()) && interests.length == 0) {
            return CompletableFuture.completedFuture(null);
        }
        // Publish the filter even if it is unchanged, because the caller may be retrying a failed update.
        return published.publish(attributes);
    }

    /**
     * Applies {@code change} to the last broadcast presence and broadcasts the result. Does nothing if the session is
     * unavailable or the presence is unchanged.
     */
    public void rebroadcast(UnaryOperator<Presence> change) {
        Presence changed = last == null ? null : change.apply(last);
        if (changed != null && !changed.equals(last)) {
            applyBroadcast(changed, 0);
        }
    }

    /** Restores the presence of a migrated session from its replicated state and its directory entry. */
    public void restore(@Nullable Presence broadcast, Set<Jid> directedTo, Binding binding) {
        last = broadcast;
        directed.addAll(directedTo);
        published.restore(binding);
        if (!session.get(JoinedCalls.STATE).isEmpty()) {
            session.joins();
        }

        carbons = SessionAvailabilityCodec.wantsCarbons(binding);
    }

    /** Returns the recipients of directed presence. The caller must not modify the set. */
    public Set<Jid> directed() {
        return directed;
    }

    /** Returns whether the session has sent directed available presence to this address. */
    public boolean hasDirectedPresenceTo(Jid to) {
        return directed.contains(to);
    }

    /** Removes and returns the matching recipients of directed presence; the caller sends them unavailable presence. */
    public Set<Jid> removeDirected(Predicate<Jid> filter) {
        Set<Jid> removed = new LinkedHashSet<>(directed);
        removed.removeIf(filter.negate());
        directed.removeAll(removed);
        published.removeComponents(filter);
        session.replicateState();
        return removed;
    }

    /**
     * Returns the priority of a presence (RFC 6121 4.7.2.3): 0 if it has none, or null if it is not an integer from
     * -128 to 127.
     */
    static @Nullable Integer priority(Presence presence) {
        Element priority = presence.child("priority", Namespaces.CLIENT);
        if (priority == null) {
            return 0;
        }
        try {
            int number = Integer.parseInt(priority.text().strip());
            return number < SessionAvailabilityCodec.MIN_PRIORITY || number > SessionAvailabilityCodec.MAX_PRIORITY
                    ? null
                    : number;
        } catch (NumberFormatException notANumber) {
            return null;
        }
    }

    private void bounce(Presence sent, StanzaError error) {
        Stanza reply = error.error(sent);
        if (reply != null) {
            session.deliver(reply.withTo(session.address()), null);
        }
    }

    private boolean isSubscriber(Jid watcher) {
        return session.sessionContext().rules().isSubscriber(session.address().bareJid(), watcher);
    }

    /**
     * Answers probes from the account's own resources, its subscribers and recipients of directed presence (RFC 6121
     * 4.3.2).
     */
    void handleProbe(Presence probe) {
        Presence current = last;
        Jid from = probe.from();
        if (from != null && current != null && mayProbe(from)) {
            session.sessionContext().broadcasts().onProbeAnswered(session, from);
            session.context().router().route(current.withTo(from), session);
        } else if (from != null && probe.to() instanceof FullJid && mayHaveOutdatedPresence(from)) {
            session.context().router().route(Presence.of(Presence.Type.UNAVAILABLE, session.address(), from), session);
        }
    }

    /** Returns the last broadcast presence, or null if the session is not available. */
    @Nullable
    Presence last() {
        return last;
    }

    /** Returns whether an address that must see this session as unavailable may have received its earlier presence late. */
    private boolean mayHaveOutdatedPresence(Jid watcher) {
        return !directed.contains(watcher)
                && !directed.contains(watcher.bare())
                && !session.isSuperseded()
                && (wasWithdrawnFrom(watcher) || (watcher.resource() == null && isSubscriber(watcher)));
    }

    private boolean wasWithdrawnFrom(Jid address) {
        return session.get(WITHDRAWN).lines().anyMatch(address.toString()::equals);
    }

    private boolean mayProbe(Jid from) {
        return from.bare().equals(session.address().bareJid())
                || directed.contains(from)
                || directed.contains(from.bare())
                || isSubscriber(from);
    }
}
