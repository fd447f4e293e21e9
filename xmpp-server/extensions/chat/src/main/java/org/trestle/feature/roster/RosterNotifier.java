package org.trestle.feature.roster;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.session.ContactChange;
import org.trestle.xmpp.session.PresenceExtension;
import org.trestle.xmpp.session.SessionAvailabilityCodec;
import org.trestle.xmpp.session.UserSession;
import org.trestle.xmpp.stream.StreamError;

/**
 * Notifies the clients on this node of each change to their rosters, in log order. A client receives any subscription
 * stanza and the roster push (RFC 6121 2.1.6). It gets the presence of a local account to which it has gained a subscription, or
 * unavailable presence if it has lost one. Its own presence is sent to other contacts in the same way (RFC 6121 3.1.5, 3.2.2).
 * Each node does this for its own
 * sessions, so all clients are notified even if the node that made the change fails.
 */
final class RosterNotifier {

    /**
     * The difference between two versions of a roster.
     *
     * @param items the changed items, which are sent as roster pushes
     * @param gained the contacts that are newly subscribed to the account's presence
     * @param lost the contacts that are no longer subscribed to the account's presence
     * @param changes the contacts of the changed items
     * @param watched the contacts to whose presence the account is newly subscribed
     */
    private record Difference(
            long version,
            List<Roster.Notice> notices,
            List<Element> items,
            List<Jid> gained,
            List<Jid> lost,
            List<ContactChange> changes,
            List<Jid> watched) {}

    private static final StreamError CHANGES_FORGOTTEN = StreamError.of(
            StreamError.Condition.RESET, "too many contacts have changed while this session moved; log in again");

    private final ClusterSessionDirectory directory;
    private final Endpoints endpoints;
    private final FeatureServices services;
    private final StanzaRouter router;
    private final RosterStore rosters;
    private final RosterMeters meters;
    private final RecentContactChanges recent;
    private volatile PresenceExtension extension = PresenceExtension.NONE;

    RosterNotifier(FeatureServices services, StanzaRouter router, RosterStore rosters, RosterMeters meters) {
        this.directory = services.cluster().directory();
        this.endpoints = services.endpoints();
        this.services = services;
        this.router = router;
        this.rosters = rosters;
        this.meters = meters;
        this.recent = new RecentContactChanges(services.timers(), services.cluster()::serving);
    }

    RecentContactChanges recent() {
        return recent;
    }

    PresenceExtension extension() {
        return extension;
    }

    @SuppressWarnings("ReferenceEquality")
    void extend(PresenceExtension installed) {
        if (extension != PresenceExtension.NONE) {
            throw new IllegalStateException("two features have installed a presence extension");
        }
        extension = installed;
    }

    /** Notifies the local clients of a changed roster row. Runs on the thread that applies the log. */
    void changed(@Nullable Row before, @Nullable Row after) {
        if (after == null) {
            if (before != null && Jid.parse(before.key()) instanceof BareJid account) {
                rosters.forget(account);
            }
            return;
        }
        List<UserSession> sessions = sessions(after.key());
        if (directory.bindings(after.key()).isEmpty() || !(Jid.parse(after.key()) instanceof BareJid account)) {
            return;
        }
        RosterStore.VersionedRoster old = before == null ? null : rosters.decoded(account, before);
        RosterStore.VersionedRoster now = rosters.decoded(account, after);
        if (now != null) {
            Difference difference =
                    difference(old == null ? Roster.EMPTY : old.roster(), now, rosters.sharedOf(account));
            difference.changes.forEach(change -> recent.add(account, change));
            if (sessions.isEmpty()) {
                return;
            }
            List<Jid> routed = Stream.concat(difference.gained.stream(), difference.lost.stream())
                    .filter(contact -> !isNotifiedByOwnRoster(contact, now.version()))
                    .toList();
            sessions.forEach(session -> session.runInLogOrder(() -> notifySession(session, difference, routed)));
            // Report each new presence subscriber to other features, such as PEP. Only the node that hosts the
            // account's oldest session does this, so that each subscriber is reported once.
            UserSession first = sessions.get(0);
            if (!difference.gained.isEmpty()
                    && directory.bindings(after.key()).get(0).session().equals(first.id())) {
                first.runInLogOrder(
                        () -> difference.gained.forEach(contact -> extension.subscriberAdded(account, contact)));
            }
        }
    }

    /** Returns whether the log entry that is being applied has changed the roster of a local contact too. */
    private boolean isNotifiedByOwnRoster(Jid contact, long version) {
        Row row = services.cluster().tables().get(RosterStore.TABLE, contact.toString());
        return row != null && row.version() >= version;
    }

    /** Sends a session that has moved here what it may have missed. If its roster has changed, that includes every item. */
    void returned(UserSession session) {
        BareJid account = session.address().bareJid();
        RosterStore.VersionedRoster now = rosters.of(account);
        SharedContacts shared = rosters.sharedOf(account);
        boolean isInterested = RosterVersions.isInterested(session);
        boolean mayBeOutdated = !isInterested || RosterVersions.advance(session, now.version());
        if (isInterested
                && (mayBeOutdated || !RosterVersions.shared(session).equals(shared.version()))
                && recent.isIncomplete(account)) {
            session.runLater(() -> session.close(CHANGES_FORGOTTEN));
            return;
        }
        if (isInterested && mayBeOutdated) {
            push(session, difference(Roster.EMPTY, now, shared));
        }
        if (mayBeOutdated) {
            now.roster().contacts().forEach(contact -> sendRequest(session, shared.applyTo(contact)));
        }
        String known = RosterVersions.shared(session);
        if (isInterested ? !known.equals(shared.version()) : recent.haveGroupsChanged()) {
            SharedContacts none = new SharedContacts(shared.account(), List.of());
            session.pacedOutput().add(new SharedContactPusher(session, rosters, this, none, shared, known.isEmpty()));
        }
        // The version does not show whether a removal or the presence for another server has been sent.
        catchUp(
                session,
                recent.of(account).stream()
                        .filter(change -> mayBeOutdated
                                || change.lostTo()
                                || !isLocal(change.contact())
                                || !shown(session, change.contact()).listed())
                        .toList());
    }

    /** Sends the current item and presence of each of these contacts. Runs on the session's event loop. */
    void catchUp(UserSession session, List<ContactChange> changes) {
        Iterator<ContactChange> remaining = changes.iterator();
        if (remaining.hasNext()) {
            session.pacedOutput().add(() -> {
                catchUp(session, remaining.next());
                return remaining.hasNext();
            });
        }
    }

    private void catchUp(UserSession session, ContactChange change) {
        Contact contact = shown(session, change.contact());
        pushAgain(session, contact.jid());
        sendRequest(session, contact);
        if (isLocal(contact.jid())) {
            if (change.lostTo() && !contact.state().to()) {
                session.presenceState().contactRemoved((BareJid) contact.jid());
            }
            session.presenceState().contactAdded((BareJid) contact.jid());
        } else if (contact.state().from()) {
            sendPresence(session, contact.jid());
        } else if (change.lostFrom() && session.presence() != null) {
            sendUnavailable(session, contact.jid());
        }
    }

    private boolean isLocal(Jid contact) {
        return contact instanceof BareJid && services.domains().test(contact.domain());
    }

    private Contact shown(UserSession session, Jid contact) {
        BareJid account = session.address().bareJid();
        return rosters.sharedOf(account).applyTo(rosters.of(account).roster().contact(contact));
    }

    /** Sends an available session the pending subscription request of a contact, if there is one (RFC 6121 3.1.3). */
    static void sendRequest(UserSession session, Contact contact) {
        if (contact.state().in() && session.presence() != null) {
            SubscriptionStanzaPayload content =
                    Objects.requireNonNullElse(contact.request(), SubscriptionStanzaPayload.NOTHING);
            session.deliver(
                    new Presence(
                            Presence.Type.SUBSCRIBE,
                            session.address().bareJid(),
                            contact.jid(),
                            content.id(),
                            content.lang(),
                            content.content()),
                    null);
        }
    }

    /** Notifies the local clients of an account that its groups have changed. Runs on the thread that applies the log. */
    void groupsChanged(BareJid account, List<SharedGroup> before, List<SharedGroup> after) {
        recent.groupsChanged(account, before, after);
        SharedContacts latest = new SharedContacts(account, after);
        for (UserSession session : sessions(account.toString())) {
            session.runInLogOrder(() -> {
                SharedContactPusher running = session.pacedOutput().pending(SharedContactPusher.class);
                SharedContacts earlier = new SharedContacts(account, before);
                boolean isExact = RosterVersions.shared(session).equals(earlier.version());
                if (running != null) {
                    running.continueTo(latest);
                } else if (!session.isRestoring()) {
                    session.pacedOutput()
                            .add(new SharedContactPusher(session, rosters, this, earlier, latest, isExact));
                }
            });
        }
    }

    /** Reports to other features that a session's account has become a subscriber of a shared contact. */
    void subscribed(UserSession session, BareJid publisher) {
        BareJid subscriber = session.address().bareJid();
        List<Binding> bindings = directory.bindings(subscriber.toString());
        if (!bindings.isEmpty() && bindings.get(0).session().equals(session.id())) {
            extension.subscriberAdded(publisher, subscriber);
        }
    }

    /** Pushes the current item of a contact. Runs on the session's event loop. */
    void pushAgain(UserSession session, Jid contact) {
        if (RosterVersions.isInterested(session)) {
            session.pacedOutput()
                    .send(push(
                            session,
                            "push-again",
                            RosterVersions.ofClient(session),
                            shown(session, contact).item()));
        }
    }

    private List<UserSession> sessions(String account) {
        List<UserSession> sessions = new ArrayList<>(2);
        for (Binding binding : directory.bindings(account)) {
            if (endpoints.get(binding.session()) instanceof UserSession session) {
                sessions.add(session);
            }
        }
        return sessions;
    }

    private static Difference difference(Roster before, RosterStore.VersionedRoster now, SharedContacts shared) {
        Map<Jid, Contact> all = new LinkedHashMap<>();
        before.contacts().forEach(contact -> all.put(contact.jid(), Contact.unknown(contact.jid())));
        now.roster().contacts().forEach(contact -> all.put(contact.jid(), contact));
        Difference difference = new Difference(
                now.version(),
                now.roster().notices().stream()
                        .filter(notice -> !shared.contains(notice.from()))
                        .toList(),
                new ArrayList<>(1),
                new ArrayList<>(1),
                new ArrayList<>(1),
                new ArrayList<>(1),
                new ArrayList<>(1));
        for (Contact stored : all.values()) {
            if (stored.equals(before.contact(stored.jid()))) {
                continue;
            }
            Contact old = shared.applyTo(before.contact(stored.jid()));
            Contact contact = shared.applyTo(stored);
            if ((old.listed() || contact.listed()) && !contact.item().equals(old.item())) {
                difference.items.add(contact.item());
                difference.changes.add(new ContactChange(
                        contact.jid(),
                        old.state().to() && !contact.state().to(),
                        old.state().from() && !contact.state().from()));
            }
            if (contact.state().to() && !old.state().to()) {
                difference.watched.add(contact.jid());
            }
            if (contact.state().from() && !old.state().from()) {
                difference.gained.add(contact.jid());
            } else if (old.state().from() && !contact.state().from()) {
                difference.lost.add(contact.jid());
            }
        }
        return difference;
    }

    /** @param routed the gained and lost subscribers to which the session must send its presence */
    private void notifySession(UserSession session, Difference difference, List<Jid> routed) {
        BareJid account = session.address().bareJid();
        Presence last = session.presence();
        boolean isInterested = RosterVersions.isInterested(session);
        for (Roster.Notice notice : difference.notices) {
            if (notice.type() == Presence.Type.SUBSCRIBE ? last != null : isInterested) {
                session.deliver(
                        new Presence(
                                notice.type(),
                                account,
                                notice.from(),
                                notice.content().id(),
                                notice.content().lang(),
                                notice.content().content()),
                        null);
            }
        }
        if (isInterested && RosterVersions.advance(session, difference.version)) {
            push(session, difference);
        }
        if (last != null) {
            updateContactPresence(session, difference);
            for (Jid contact : difference.gained) {
                if (isAnnouncedAfterApproval(contact)) {
                    session.presenceState().expectProbe(contact);
                } else if (routed.contains(contact)) {
                    // The contact's node delivers the approval when it applies the change (RFC 6121 3.1.5).
                    router.paths()
                            .awaitLogDeliveries(difference.version, List.of(contact))
                            .whenComplete((applied, failure) -> session.onLoop(() -> sendPresence(session, contact)));
                }
            }
            difference.lost.stream().filter(routed::contains).forEach(contact -> sendUnavailable(session, contact));
        }
    }

    private void updateContactPresence(UserSession session, Difference difference) {
        difference.changes.stream()
                .filter(change -> change.lostTo() && isLocal(change.contact()))
                .forEach(change -> session.presenceState().contactRemoved((BareJid) change.contact()));
        difference.watched.stream()
                .filter(this::isLocal)
                .forEach(contact -> session.presenceState().contactAdded((BareJid) contact));
    }

    private void sendUnavailable(UserSession session, Jid contact) {
        router.route(Presence.of(Presence.Type.UNAVAILABLE, session.address(), contact), session);
    }

    private void sendPresence(UserSession session, Jid contact) {
        Presence current = session.presence();
        if (current != null
                && !session.isClosed()
                && isSubscriber(session.address().bareJid(), contact)) {
            router.route(current.withTo(contact), session);
        }
    }

    private boolean isSubscriber(BareJid account, Jid contact) {
        return rosters.isSubscriber(account, contact);
    }

    /**
     * Returns whether a new subscriber gets its first presence from {@link #afterApproval}. An approval for a component
     * or another server is routed only after its commit, so presence that is sent from the log would overtake it.
     */
    private boolean isAnnouncedAfterApproval(Jid contact) {
        return !isLocal(contact);
    }

    /**
     * Makes the account's available sessions send their presence to a contact, if the contact has just become a
     * subscriber and is not a local account. Runs on the event loop of {@code sender}, which has routed the approval.
     */
    CompletionStage<Void> afterApproval(ConnectedPeer sender, BareJid account, Jid contact) {
        if (!isAnnouncedAfterApproval(contact) || !isSubscriber(account, contact)) {
            return CompletableFuture.completedFuture(null);
        }
        // Sessions on other nodes answer a probe only after they have applied the subscription.
        DeliveryPaths paths = router.paths();
        return paths.awaitDirectDeliveries(sender.loop(), true)
                .runAfterBothAsync(
                        paths.awaitLogDeliveries(paths.appliedIndex(), List.of(account)),
                        () -> probeSessions(account, contact),
                        sender::runLater);
    }

    private void probeSessions(BareJid account, Jid contact) {
        for (Binding binding : directory.bindings(account.toString())) {
            if (SessionAvailabilityCodec.isAvailable(binding)) {
                router.refreshPresence(account.withResource(binding.resource()), contact);
            }
        }
    }

    /**
     * Sends one roster push per item (RFC 6121 2.1.6). Only the last push carries the roster's real version; the others
     * carry an intermediate one. A client that misses the last push therefore reconnects with a version that does not
     * match, and receives the whole roster (RFC 6121 2.6.3).
     */
    private void push(UserSession session, Difference difference) {
        int number = 0;
        for (Element item : difference.items) {
            String id = "push-" + difference.version + (number++ == 0 ? "" : "-" + number);
            boolean last = number == difference.items.size();
            String version = difference.version + (last ? RosterVersions.shared(session) : "." + number);
            session.deliver(push(session, id, version, item), null);
        }
    }

    /** Builds and counts a roster push. */
    Iq push(UserSession session, String id, String version, Element item) {
        meters.push();
        Element query = Element.of("query", RosterFeature.NAMESPACE)
                .attribute("ver", version)
                .child(item)
                .build();
        return Iq.of(Iq.Type.SET, session.address().bareJid(), session.address(), id, query);
    }
}
