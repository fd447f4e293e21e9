package org.trestle.xmpp.route.presence;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RouteOutcome;
import org.trestle.xmpp.route.delivery.SessionPresenceTracker;
import org.trestle.xmpp.route.presence.PresenceChange.Kind;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.ContactChange;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/** Sends a session the cached presence that it may see. A method with a session runs on that session's event loop. */
final class CachedPresenceWriter implements PresenceWatcher.Host {
    private final Cluster cluster;
    private final PresenceCache cache;
    private final LongSupplier sequence;
    private final PresenceFanOut watchers;
    private final PresenceCacheRepairer repairer;
    private final PresenceRules subscriptions;
    private final PresenceAudience audience;
    private final BiPredicate<Jid, Jid> blocks;
    private final SessionPresenceTracker tracker;
    private final RouteMeters meters;
    private final StanzaRouter router;

    /** @param sequence returns the sequence number of the latest change that has been passed to the watchers */
    CachedPresenceWriter(
            Cluster cluster,
            PresenceCache cache,
            LongSupplier sequence,
            PresenceFanOut watchers,
            PresenceCacheRepairer repairer,
            PresenceAudience audience,
            BiPredicate<Jid, Jid> blocks,
            SessionPresenceTracker tracker,
            RouteMeters meters,
            StanzaRouter router) {
        this.cluster = cluster;
        this.cache = cache;
        this.sequence = sequence;
        this.watchers = watchers;
        this.repairer = repairer;
        this.subscriptions = audience.subscriptions();
        this.audience = audience;
        this.blocks = blocks;
        this.tracker = tracker;
        this.meters = meters;
        this.router = router;
    }

    @Override
    public long sequence() {
        return sequence.getAsLong();
    }

    @Override
    public void requestMissing(BareJid account, ClientSession recipient) {
        repairer.requestMissing(account, recipient);
    }

    @Override
    public List<BareJid> publishers(BareJid account) {
        return audience.publishers(account);
    }

    @Override
    public boolean isSubscriber(BareJid account, BareJid watcher) {
        return audience.isSubscriber(account, watcher);
    }

    @Override
    public void send(ClientSession session, PresenceChange change, boolean isLive) {
        FullJid from = change.jid();
        FullJid recipient = session.address();
        if (from.equals(recipient) || blocks.test(recipient, from) || blocks.test(from, recipient)) {
            return;
        }
        Presence presence = change.presence();
        if (!change.isAvailable()) {
            tracker.forget(new PresenceSenderIdentity(from, change.session()), session);
            presence = presence == null ? Presence.of(Presence.Type.UNAVAILABLE, from, null) : presence;
        }
        if (presence == null) {
            router.refreshPresence(from, recipient);
            session.pacedOutput().charge(change.footprint());
            return;
        }
        boolean isOwnAccount = from.bareJid().equals(recipient.bareJid());
        meters.count(RouteOutcome.DELIVERED);
        if (change.kind() == Kind.ENDED) {
            meters.announced();
        }
        session.pacedOutput()
                .send(presence.withTo(
                        isLive && !isOwnAccount && change.kind() != Kind.ENDED ? recipient.bareJid() : recipient));
    }

    void contactAdded(ClientSession session, BareJid contact) {
        if (watchers.of(session) != null
                && isSubscriber(contact, session.address().bareJid())) {
            cache.of(contact).stream().filter(PresenceChange::isAvailable).forEach(each -> send(session, each, false));
            requestMissing(contact, session);
        }
    }

    void contactRemoved(ClientSession session, BareJid contact) {
        PresenceWatcher watcher = watchers.of(session);
        if (watcher == null || contact.equals(session.address().bareJid())) {
            return;
        }
        watcher.contactRemoved();
        // The client may lack a departure, and this node the presence that the client has from another one.
        Map<FullJid, String> sessions = new LinkedHashMap<>();
        cache.of(contact).forEach(each -> sessions.put(each.jid(), each.session()));
        cluster.directory().bindings(contact.toString()).stream()
                .filter(SessionAvailabilityCodec::isAvailable)
                .forEach(each -> sessions.put(contact.withResource(each.resource()), each.session()));
        sessions.forEach((jid, id) -> sendEnd(session, jid, id));
    }

    void blockListChanged(ClientSession session, Predicate<Jid> isAffected) {
        FullJid self = session.address();
        for (BareJid contact : watchers.of(session) == null ? List.<BareJid>of() : publishers(self.bareJid())) {
            for (PresenceChange each : cache.of(contact)) {
                if (contact.equals(self.bareJid())
                        || !isAffected.test(each.jid())
                        || blocks.test(each.jid(), self)
                        || !isSubscriber(contact, self.bareJid())) {
                    continue;
                }
                if (blocks.test(self, each.jid())) {
                    session.pacedOutput().send(Presence.of(Presence.Type.UNAVAILABLE, each.jid(), self));
                } else if (each.isAvailable()) {
                    send(session, each, false);
                }
            }
        }
    }

    private void sendEnd(ClientSession recipient, FullJid contact, String contactSession) {
        send(recipient, new PresenceChange(contact, contactSession, Kind.ENDED, null, 0, 0, null), false);
    }

    void correct(FullJid contact, Presence routed, ClientSession recipient) {
        PresenceChange current = cache.of(contact);
        if (current != null
                && (current.isAvailable()
                        ? !routed.withTo(null).equals(current.presence())
                        : routed.type() == Presence.Type.AVAILABLE)
                && watchers.of(recipient) != null
                && isSubscriber(contact.bareJid(), recipient.address().bareJid())) {
            send(recipient, current, false);
        }
    }

    /** Returns the changes of an account's roster, and the addresses that its sessions must no longer show as available. */
    List<ContactChange> recentChanges(BareJid account, long upTo) {
        List<ContactChange> ofRoster = subscriptions.recentChanges(account);
        Stream<PresenceChange> ofFormerContacts = ofRoster.stream()
                .flatMap(change -> change.lostTo() && change.contact() instanceof BareJid former
                        ? cache.of(former).stream()
                        : Stream.empty());
        Stream<PresenceChange> departures = Stream.concat(
                publishers(account).stream()
                        .flatMap(contact -> cache.of(contact).stream())
                        .filter(each ->
                                !each.isAvailable() && isSubscriber(each.jid().bareJid(), account)),
                ofFormerContacts.filter(each -> !each.isAvailable()));
        return Stream.concat(
                        ofRoster.stream(),
                        departures
                                .filter(each -> each.sequence() <= upTo)
                                .map(each -> new ContactChange(each.jid(), true, false)))
                .toList();
    }

    /** Sends a session those of another node's changes that this node has not seen. */
    void catchUp(ClientSession session, List<ContactChange> changes) {
        Set<ContactChange> seen =
                new HashSet<>(subscriptions.recentChanges(session.address().bareJid()));
        List<ContactChange> ofRoster = new ArrayList<>();
        for (ContactChange change : changes) {
            if (change.contact() instanceof FullJid departed) {
                if (cache.of(departed) == null && watchers.of(session) != null) {
                    sendEnd(session, departed, "");
                }
            } else if (!seen.contains(change)) {
                ofRoster.add(change);
            }
        }
        subscriptions.catchUp(session, ofRoster);
    }
}
