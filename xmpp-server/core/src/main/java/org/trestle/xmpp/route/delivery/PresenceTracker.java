package org.trestle.xmpp.route.delivery;

import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.DeliveredPresenceIndex.Watcher;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.PresenceRules;

/**
 * Decides whether a routed presence is delivered, and reports it to the tracker for its kind of recipient. A method with an endpoint
 * runs on that endpoint's event loop. Its parts are described in docs/contributing/failover-internals.md.
 *
 * <p>A probe cannot repair a lost departure, because an ended session does not answer, so each kind of recipient has a record. The unavailable
 * presence of an ended sender is dropped if it would hide a newer session with the same address, or only repeat the server's announcement.
 */
public final class PresenceTracker {
    public static final StanzaError TOO_MANY_SENDERS = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the server cannot track more presence for this recipient; send unavailable presence for unused addresses");

    private final ResourceBudget budget;
    private final DeliveredPresenceIndex index;
    private final PresenceSenders senders;
    private final PresenceRecorder recorder;
    private final PresenceRefreshScheduler refresher;
    private final ComponentDepartures departures = new ComponentDepartures();
    private final ComponentDepartureAnnouncer announcer;
    private final UnlistedPresence unlisted;
    private final SessionPresenceTracker sessions;
    private final ComponentPresenceTracker components;
    private final SenderEndListener ends;

    /** @param unavailableSender delivers a presence to a session, or routes it to a component if the session is null */
    public PresenceTracker(
            RouterDependencies node,
            RoutingFrameSender link,
            RouteMeters meters,
            PresenceRules subscriptions,
            Predicate<String> isRemote,
            Predicate<Jid> isComponent,
            StanzaRouter router,
            BiConsumer<@Nullable Endpoint, Envelope> unavailableSender) {
        int maxEntries = node.limits().maxTrackedPresences();
        budget = new ResourceBudget(
                SessionBudgets.PRESENCE_TRACKING, node.limits().memory().presence(), node.registry());
        index = new DeliveredPresenceIndex(maxEntries, budget);
        DrainingNodes draining = new DrainingNodes(node.cluster().tables());
        AwaitedComponents awaited = new AwaitedComponents(
                node.gracePeriods(), each -> node.cluster().members().isServerUp(each) && !draining.contains(each));
        senders = new PresenceSenders(node, awaited, isRemote, isComponent);
        recorder = new PresenceRecorder(index, senders, meters, from -> ends().announceEnd(from, true, null));
        refresher = new PresenceRefreshScheduler(senders, subscriptions, router);
        Consumer<Envelope> toComponent = departure -> unavailableSender.accept(null, departure);
        announcer = new ComponentDepartureAnnouncer(
                node.cluster(),
                node.pools(),
                node.domains(),
                node.limits(),
                subscriptions,
                isComponent,
                departures,
                meters,
                toComponent);
        unlisted = new UnlistedPresence(senders, link, new DeliveredPresenceIndex(maxEntries, budget), departures);
        sessions = new SessionPresenceTracker(index, senders, recorder, router, (session, unavailable) -> {
            meters.announced();
            unavailableSender.accept(session, unavailable);
        });
        components = new ComponentPresenceTracker(
                index, senders, recorder, link, departures, announcer, unlisted, refresher);
        ends = new SenderEndListener(index, senders, sessions, components, announcer, unlisted);
    }

    /** Returns the memory budget for everything that this node remembers about presence. */
    public ResourceBudget budget() {
        return budget;
    }

    public SessionPresenceTracker sessions() {
        return sessions;
    }

    public ComponentPresenceTracker components() {
        return components;
    }

    public AwaitedComponents awaited() {
        return senders.awaited();
    }

    public SenderEndListener ends() {
        return ends;
    }

    public PresenceRefreshScheduler refresher() {
        return refresher;
    }

    private PresenceSenderIdentity senderOf(Envelope envelope, Endpoint endpoint) {
        return endpoint instanceof ClientSession ? sessions.senderOf(envelope) : senders.of(envelope);
    }

    private static Watcher watcher(Envelope envelope, Endpoint endpoint) {
        return endpoint instanceof ClientSession session
                ? Watcher.of(session)
                : Watcher.ofComponent(envelope.recipient());
    }

    /**
     * Returns whether a stanza is presence that must not be delivered, such as the departure of an address that this node knows as available.
     * Its sequence number must not be recorded: if this node lags behind the log, it will send the same departure itself.
     */
    boolean isPrematureOrObsolete(Envelope envelope, Endpoint endpoint) {
        if (!(envelope.stanza() instanceof Presence presence && presence.isAvailability())) {
            return false;
        }
        if (envelope.sequence().isOfDepartures()) {
            return components.withholds(envelope);
        }
        if (!(presence.from() instanceof FullJid from)
                || senders.of(envelope).session().isEmpty()) {
            return false;
        }
        return endpoint instanceof ClientSession session
                ? sessions.isSuperseded(from, presence, envelope, session)
                : !departures.recordOrder(from, presence.type() == Presence.Type.AVAILABLE, envelope, endpoint.id());
    }

    /**
     * Returns whether an available presence must be refused because it cannot be tracked. A component learns of a
     * departure without an entry, so only an anonymous sender with several entries is refused for it.
     */
    boolean refuses(Presence presence, Envelope envelope, Endpoint endpoint) {
        Jid from = presence.from();
        if (from == null || from.equals(endpoint.address())) {
            return false;
        }
        PresenceSenderIdentity sender = senderOf(envelope, endpoint);
        boolean isLimited = envelope.priority() == Priority.ANONYMOUS && !index.hasFewEntries(sender);
        boolean needsEntry = endpoint instanceof ClientSession session
                && !senders.isRemoteUser(from, envelope)
                && !sessions.followsContact(session, from);
        return (isLimited || needsEntry) && !recorder.admits(sender, watcher(envelope, endpoint), envelope);
    }

    /** Returns whether the endpoint has received available presence from the sender of this presence. */
    boolean isTracked(Presence presence, Envelope envelope, Endpoint endpoint) {
        return presence.from() != null && index.contains(senderOf(envelope, endpoint), watcher(envelope, endpoint));
    }

    /** Stops tracking the sender of an unavailable presence, and returns whether that presence must be delivered. */
    public boolean onUnavailable(Presence presence, Envelope envelope, Endpoint endpoint) {
        Jid from = presence.from();
        Jid to = envelope.recipient();
        if (from == null) {
            return true;
        }
        if (envelope.sequence().isOfDepartures()) {
            return departures.onDeparture(from, to, endpoint.id());
        }
        PresenceSenderIdentity sender = senderOf(envelope, endpoint);
        Watcher watcher = watcher(envelope, endpoint);
        boolean wasTracked = endpoint instanceof ClientSession session
                ? sessions.untrack(sender, session)
                : components.untrack(sender, to);
        boolean hasEnded = !senders.exists(sender) && !senders.isRemoteUser(from, envelope);
        if (hasEnded && wouldHideSuccessor(from, watcher)) {
            if (wasTracked) {
                refresher.onPredecessorEnded(from, watcher.to());
            }
            if (watcher.isComponent()) {
                departures.onWithheld(sender, to);
            }
            return false;
        }
        if (hasEnded && !wasTracked && isAnnouncedByServer(presence, sender, watcher, envelope)) {
            return false;
        }
        if (endpoint instanceof ClientSession session) {
            sessions.forgetOtherInstances(sender, session);
        } else if (!sender.session().isEmpty()) {
            departures.onUnavailable(from, to, endpoint.id());
        }
        return true;
    }

    private boolean wouldHideSuccessor(Jid from, Watcher watcher) {
        return watcher.isComponent()
                ? components.isAvailableAgain(from, watcher.to())
                : recorder.hasPresenceOfSuccessor(from, watcher);
    }

    /** Returns whether the last presence of an ended and untracked sender would only repeat the one that the server sends for it. */
    private boolean isAnnouncedByServer(
            Presence last, PresenceSenderIdentity from, Watcher watcher, Envelope envelope) {
        boolean replacesDeparture = last.payload().length > 0 && departures.isUndelivered(from, watcher.to());
        return !replacesDeparture && !recorder.mayLackEntry(watcher, envelope);
    }

    /** Records a presence of any type that an endpoint has accepted. */
    void onDelivered(Presence presence, Envelope envelope, Endpoint endpoint) {
        Jid from = presence.from();
        boolean needsTracking = presence.type() == Presence.Type.AVAILABLE
                && from != null
                && !from.equals(endpoint.address())
                && !senders.isRemoteUser(from, envelope);
        if (endpoint instanceof ClientSession session) {
            if (needsTracking) {
                sessions.onAvailable(envelope, session);
            }
            sessions.onDelivered(presence, envelope, session);
        } else {
            if (needsTracking) {
                components.onAvailable(envelope);
            }
            refresher.onSentToComponent(presence, envelope);
        }
    }

    /** Performs the periodic work. Called about once a second. */
    public void tick() {
        recorder.tick();
        if (senders.node().cluster().serving()) {
            announcer.tick();
            unlisted.tick();
            refresher.tick();
            ends.tick();
            sessions.calls().tick();
        } else {
            senders.awaited().tickWithoutQuorum();
        }
    }

    public boolean hasPresenceOf(String audience, Jid from) {
        return index.hasPresenceOf(audience, from);
    }
}
