package org.trestle.xmpp.route.delivery;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.handover.BridgeInstances;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.Frame.PresenceSeen.Kind;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.PresenceSender;

/**
 * Sends unavailable presence on behalf of an ended session or component to every local endpoint that received its
 * available presence (RFC 6121 4.5.4). This is triggered by the sender's removal from the replicated directory, because
 * the sender's own node may have failed.
 *
 * <p>Only presence that does not follow from a subscription between local accounts is recorded here; see
 * {@link Broadcasts}.
 *
 * <p>The {@link ComponentDepartureAnnouncer} derives which components have a session's presence, and {@link UnlistedPresence} adds what
 * the directory lacks. The entries here cover the rest: late presence, and that from nodes of an earlier release.
 * All nodes with a connection of the recipient have them.
 */
public final class PresenceTracker implements ClusterSessionDirectory.Listener {
    public static final StanzaError TOO_MANY_SENDERS = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the server cannot track more presence for this recipient; send unavailable presence for unused addresses");

    /** The presence that sessions get because of their subscriptions. */
    public interface Broadcasts {
        /** Returns whether a session learns of a sender's end without an entry in the tracker. */
        boolean announcesEndOf(Binding sender, ClientSession recipient);

        /** Returns whether this node has the available presence of a session. */
        boolean isCached(Binding sender);

        /** Returns whether a session must not get the routed copy of a broadcast, because it follows the cache instead. */
        boolean supersedes(FullJid from, Presence copy, ClientSession recipient);

        /** Sends a session a contact's presence if it differs from the routed one. Runs on the session's event loop. */
        void correct(FullJid contact, Presence routed, ClientSession recipient);
    }

    private final Supplier<NodeId> self;
    private final ClusterSessionDirectory directory;
    private final Tables tables;
    private final LocalDomains domains;
    private final Endpoints endpoints;
    private final JidPriorityClassifier priorities;
    private final RoutingFrameSender link;
    private final RouteMeters meters;
    private final DeliveredPresenceIndex ledger;
    private final Predicate<String> isRemote;

    /** The tracked senders that the directory did not list, by their addresses. */
    private final Map<Jid, Set<PresenceSenderIdentity>> unverified = new ConcurrentHashMap<>();

    private final ComponentDepartures departures = new ComponentDepartures();
    private final AwaitedConnectors awaited = new AwaitedConnectors();
    private final ConnectorLeases leases;
    private final BridgeHandover handover;
    private final BooleanSupplier serving;
    private final ResourceBudget budget;
    private final ComponentDepartureAnnouncer announcer;
    private final LateBroadcastProber lateBroadcasts;
    private final UnlistedPresence unlisted;
    private final Predicate<Jid> isComponentAddress;
    private final Consumer<Envelope> router;
    private final PresenceRules subscriptions;
    private @Nullable Broadcasts broadcasts;
    private BiConsumer<@Nullable Endpoint, Envelope> unavailableSender = (endpoint, presence) -> {};

    /**
     * @param isRemote whether a domain belongs to another server, which sends its users' unavailable presence itself
     * @param router routes a probe
     */
    public PresenceTracker(
            RouterDependencies dependencies,
            RoutingFrameSender link,
            RouteMeters meters,
            PresenceRules subscriptions,
            Predicate<String> isRemote,
            Predicate<Jid> isComponent,
            Consumer<Envelope> router) {
        this.announcer = new ComponentDepartureAnnouncer(
                dependencies.cluster(),
                dependencies.limits(),
                subscriptions,
                isComponent,
                departures,
                meters,
                departure -> unavailableSender.accept(null, departure));
        this.isComponentAddress = isComponent;
        this.subscriptions = subscriptions;
        this.router = router;
        this.isRemote = isRemote;
        this.leases = dependencies.delivery().leases();
        this.handover = dependencies.handover();
        this.serving = dependencies.cluster()::serving;
        this.self = dependencies.cluster()::self;
        this.directory = dependencies.cluster().directory();
        this.tables = dependencies.cluster().tables();
        this.domains = dependencies.domains();
        this.endpoints = dependencies.endpoints();
        this.priorities = dependencies.priorities();
        this.link = link;
        this.meters = meters;
        this.budget = new ResourceBudget(
                SessionBudgets.PRESENCE_TRACKING, dependencies.limits().memory().presence(), dependencies.registry());
        this.unlisted = new UnlistedPresence(
                dependencies,
                link,
                new DeliveredPresenceIndex(dependencies.limits().maxTrackedPresences(), budget),
                departures);
        this.lateBroadcasts = new LateBroadcastProber(directory, subscriptions, router);
        this.ledger = new DeliveredPresenceIndex(dependencies.limits().maxTrackedPresences(), budget);
    }

    /** Returns the memory budget for everything that this node remembers about presence. */
    public ResourceBudget budget() {
        return budget;
    }

    public void setBroadcasts(Broadcasts broadcasts) {
        this.broadcasts = broadcasts;
    }

    private Broadcasts broadcasts() {
        return Objects.requireNonNull(broadcasts);
    }

    public boolean isComponentAddress(Jid address) {
        return isComponentAddress.test(address);
    }

    private @Nullable Binding binding(Jid address) {
        return address instanceof FullJid full
                ? directory.binding(full.bareJid().toString(), full.resource())
                : null;
    }

    /** The envelope names the session even if the presence has been rerouted, and no longer has a source. */
    private PresenceSenderIdentity senderOf(Jid from, Envelope envelope) {
        return new PresenceSenderIdentity(
                from, domains.test(from.domain()) ? envelope.sequence().session() : "");
    }

    /** A session tracks a bridge's presence by instance, so that a handover can tell which of it the successor has not renewed. */
    private PresenceSenderIdentity senderOf(Jid from, Envelope envelope, Endpoint recipient) {
        if (!(recipient instanceof ClientSession) || domains.test(from.domain())) {
            return senderOf(from, envelope);
        }
        boolean isOwnDeparture = BridgeInstances.isInstance(envelope.session())
                || (envelope.session().isEmpty() && envelope.source() == null && envelope.hops() == 0);
        return new PresenceSenderIdentity(
                from, isOwnDeparture ? envelope.session() : handover.instances().sender(from.domain()));
    }

    /** Forgets the presence that other instances of a bridge have sent from an address, because a newer one replaces it. */
    private void forgetOtherInstances(PresenceSenderIdentity from, Endpoint recipient) {
        if (recipient instanceof ClientSession session
                && !domains.test(from.jid().domain())) {
            List<String> known = handover.instances().known(from.jid().domain());
            session.lifecycle()
                    .whenRestored(() -> known.stream()
                            .filter(each -> !each.equals(from.session()))
                            .forEach(each -> forget(new PresenceSenderIdentity(from.jid(), each), session)));
        }
    }

    private boolean isDerived(PresenceSenderIdentity from, Endpoint recipient) {
        Binding sender = binding(from.jid());
        return sender != null
                && (from.session().isEmpty() || sender.session().equals(from.session()))
                && recipient instanceof ClientSession session
                && broadcasts().announcesEndOf(sender, session)
                && broadcasts().isCached(sender);
    }

    /** Tracks a sender whose presence a session gets from the cache. Runs on the session's event loop. */
    public void remember(PresenceSenderIdentity from, ClientSession session) {
        trackDelivered(from, watcher(session, session.address()));
        session.management().replication().presenceReceived(true, from.jid(), from.session());
    }

    /** Forgets a sender whose unavailable presence a session gets because of its subscription. Runs on its event loop. */
    public void forget(PresenceSenderIdentity from, ClientSession session) {
        if (ledger.remove(from, watcher(session, session.address()))) {
            session.management().replication().presenceReceived(false, from.jid(), from.session());
        }
    }

    /** @param unavailableSender delivers a presence to a session, or routes it to a component if the session is null */
    public void setUnavailableSender(BiConsumer<@Nullable Endpoint, Envelope> unavailableSender) {
        this.unavailableSender = unavailableSender;
    }

    /**
     * Returns whether an available presence must be refused because it cannot be tracked. A component learns of a
     * departure without an entry, so only an anonymous sender with several entries is refused for it.
     */
    boolean refuses(Presence presence, Envelope envelope, Endpoint endpoint) {
        Jid from = presence.from();
        Jid to = presence.to();
        if (from == null || to == null || from.equals(endpoint.address())) {
            return false;
        }
        PresenceSenderIdentity sender = senderOf(from, envelope, endpoint);
        boolean needsEntry = (envelope.priority() == Priority.ANONYMOUS && !ledger.hasFewEntries(sender))
                || (endpoint instanceof ClientSession session
                        && !isFromRemoteUser(from, envelope)
                        && !followsContact(session, from));
        return needsEntry
                && !ledger.admits(sender, watcher(endpoint, to), envelope.priority(), payerOf(presence, envelope));
    }

    private boolean followsContact(ClientSession session, Jid contact) {
        Binding sender = binding(contact);
        return sender != null && broadcasts().announcesEndOf(sender, session);
    }

    /** Records a stanza for a component on its sender's event loop. Returns false if it is presence whose end could not be announced. */
    public boolean admitsForComponent(Envelope envelope) {
        Jid from = envelope.stanza().from();
        if (from == null
                || envelope.sequence().isOfDepartures()
                || !(envelope.stanza() instanceof Presence presence && isAvailability(presence))) {
            return true;
        }
        Jid to = envelope.recipient();
        if (presence.type() == Presence.Type.UNAVAILABLE) {
            return unlisted.onSent(from, to, false);
        }
        boolean isUnlisted = envelope.source() instanceof ClientSession session
                ? (from.equals(session.address())
                        && session.presenceState().isUnlisted(to)
                        && exists(senderOf(from, envelope)))
                : (envelope.source() instanceof Endpoint
                        && isComponentAddress(from)
                        && !from.domain().equals(to.domain()));
        return !isUnlisted || unlisted.onSent(from, to, true);
    }

    private static boolean isAvailability(Presence presence) {
        return presence.type() == Presence.Type.AVAILABLE || presence.type() == Presence.Type.UNAVAILABLE;
    }

    private Supplier<Principal> payerOf(Presence presence, Envelope envelope) {
        StanzaSource source = envelope.source();
        return () -> priorities.payerOf(presence, envelope.priority(), source == null ? null : source.principal());
    }

    /** Returns whether the endpoint has received available presence from the sender of this presence. */
    boolean isTracked(Presence presence, Envelope envelope, Endpoint endpoint) {
        Jid from = presence.from();
        Jid to = presence.to();
        return from != null && to != null && ledger.contains(senderOf(from, envelope, endpoint), watcher(endpoint, to));
    }

    /** Records that an endpoint has received available presence. Runs on the endpoint's event loop. */
    void onAvailable(Presence presence, Envelope envelope, Endpoint endpoint) {
        Jid from = presence.from();
        Jid to = presence.to();
        if (from != null && to != null && !from.equals(endpoint.address()) && !isFromRemoteUser(from, envelope)) {
            PresenceSenderIdentity sender = senderOf(from, envelope, endpoint);
            forgetOtherInstances(sender, endpoint);
            if (isComponent(endpoint.audience())
                    && departures.onAvailable(sender, to)
                    && !sender.session().isEmpty()
                    && !exists(sender)) {
                announcer.announce(sender, to, true);
                probeSuccessor(from, to);
                return;
            }
            if (isDerived(sender, endpoint)
                    || !track(sender, watcher(endpoint, to), envelope.priority(), payerOf(presence, envelope))) {
                return;
            }
            if (endpoint instanceof ClientSession session) {
                session.management().replication().presenceReceived(true, from, sender.session());
            }
            shareWithOtherConnections(endpoint, true, sender, to);
        }
    }

    /** Returns whether the sender is a user of another server. The domain of a component that has just been removed looks remote too. */
    private boolean isFromRemoteUser(Jid from, Envelope envelope) {
        boolean isFromComponent = envelope.priority() != Priority.ANONYMOUS
                && (envelope.source() instanceof Endpoint || envelope.sequence().isOfComponent());
        return !isFromComponent && isRemote.test(from.domain());
    }

    /**
     * Stops tracking a sender whose unavailable presence is about to be delivered. Returns false if that presence is a
     * duplicate and must be dropped: the sender has left the directory, and the server has already sent unavailable
     * presence on its behalf. Runs on the endpoint's event loop.
     */
    boolean onUnavailable(Presence presence, Envelope envelope, Endpoint endpoint) {
        Jid from = presence.from();
        Jid to = envelope.recipient();
        if (from == null) {
            return true;
        }
        if (envelope.sequence().isOfDepartures()) {
            return departures.onDeparture(from, to, endpoint.id());
        }
        PresenceSenderIdentity sender = senderOf(from, envelope, endpoint);
        boolean wasTracked = untrack(sender, to, endpoint);
        boolean isNeeded = exists(sender)
                || isFromRemoteUser(from, envelope)
                || (!isAvailableAgain(from, watcher(endpoint, to))
                        && (wasTracked
                                || (presence.payload().length > 0 && departures.isUndelivered(sender, to))
                                || (envelope.hops() == 0 && envelope.source() != null)
                                || ledger.isFull(endpoint.audience())));
        if (isNeeded && isComponent(endpoint.audience()) && !sender.session().isEmpty()) {
            departures.onUnavailable(from, to, endpoint.id());
        }
        if (isNeeded) {
            forgetOtherInstances(sender, endpoint);
        } else if (wasTracked) {
            probeSuccessor(from, watcher(endpoint, to).to());
        }
        return isNeeded;
    }

    /**
     * Returns whether a stanza is presence that must not be delivered, such as the departure of an address that this node knows as available.
     * Its sequence number must not be recorded: if this node lags behind the log, it will send the same departure itself.
     */
    boolean isPrematureOrObsolete(Envelope envelope, Endpoint endpoint) {
        if (!(envelope.stanza() instanceof Presence presence && isAvailability(presence))) {
            return false;
        }
        if (envelope.sequence().isOfDepartures()) {
            Jid departed = Objects.requireNonNull(presence.from());
            return isAvailableAgain(departed, watcher(endpoint, envelope.recipient()))
                    || unlisted.contains(departed, envelope.recipient());
        }
        if (!(presence.from() instanceof FullJid from)
                || senderOf(from, envelope).session().isEmpty()) {
            return false;
        }
        if (!(endpoint instanceof ClientSession session)) {
            return !departures.recordOrder(from, presence.type() == Presence.Type.AVAILABLE, envelope, endpoint.id());
        }
        return isCopyOfBroadcast(envelope, session)
                && !from.equals(session.address())
                && !(presence.type() == Presence.Type.UNAVAILABLE
                        && (session.isRestoring() || !session.isOpen() || isTracked(presence, envelope, session)))
                && broadcasts().supersedes(from, presence, session);
    }

    /** In a cluster, the presence that a session has directed at a recipient has a sequence number. */
    private static boolean isCopyOfBroadcast(Envelope envelope, ClientSession recipient) {
        return envelope.sequenceNumber() == 0
                && recipient.context().replication().supportsFailover();
    }

    private boolean untrack(PresenceSenderIdentity sender, Jid to, Endpoint endpoint) {
        if (endpoint instanceof ClientSession session) {
            session.management().replication().presenceReceived(false, sender.jid(), sender.session());
        }
        boolean wasTracked = ledger.remove(sender, watcher(endpoint, to));
        if (wasTracked) {
            shareWithOtherConnections(endpoint, false, sender, to);
        }
        return wasTracked;
    }

    /** Called on a session's event loop for each routed presence that it has accepted. */
    void onDelivered(Presence routed, Envelope envelope, ClientSession session) {
        correctIfOvertaken(routed, envelope, session);
        session.lifecycle().whenRestored(() -> handover.joins().onReceived(session, routed));
    }

    /**
     * Sends a session the current presence of a sender after a routed one that a later broadcast may have overtaken. Presence that a live
     * session has directed at the recipient stays in effect. Runs on the session's event loop.
     */
    private void correctIfOvertaken(Presence routed, Envelope envelope, ClientSession session) {
        boolean isAvailable = routed.type() == Presence.Type.AVAILABLE;
        if (!(routed.from() instanceof FullJid from) || from.equals(session.address()) || !isAvailability(routed)) {
            return;
        }
        boolean isCopyOfBroadcast = isCopyOfBroadcast(envelope, session);
        if (isAvailable
                ? (isCopyOfBroadcast && routed.to() instanceof BareJid)
                : (isCopyOfBroadcast || !exists(senderOf(from, envelope)))) {
            session.lifecycle().whenRestored(() -> broadcasts().correct(from, routed, session));
        }
    }

    /** Does the same for a component. Its queue has numbered the presence unless the sender had directed it. */
    void correctForComponent(Presence routed, Envelope envelope) {
        if (isAvailability(routed)
                && routed.from() instanceof FullJid from
                && envelope.sequence().isInQueue()) {
            lateBroadcasts.onSentToComponent(
                    from,
                    envelope.recipient(),
                    envelope.source() instanceof OtherNodeStanzaSource other ? other.node() : self.get());
        }
    }

    /** Does the same for a remote user's broadcast that this node has passed on late, unless its stream is still open here. */
    void correctIfRemote(FullJid from, Envelope late) {
        if (isRemote.test(from.domain())
                && late.recipient() instanceof BareJid account
                && !(late.source() instanceof Endpoint stream && !stream.isClosed())) {
            lateBroadcasts.onResentFromRemote(from, account);
        }
    }

    /** Asks for the presence of the session that has an address now, because an older one may have replaced it. */
    private void probeSuccessor(Jid address, Jid recipient) {
        if (binding(address) != null
                && address.bare() instanceof BareJid account
                && (account.equals(recipient.bare()) || subscriptions.isSubscriber(account, recipient))) {
            router.accept(new Envelope(Presence.of(Presence.Type.PROBE, recipient, address), null, 0));
        }
    }

    private static DeliveredPresenceIndex.Watcher watcher(Endpoint endpoint, Jid to) {
        return new DeliveredPresenceIndex.Watcher(
                endpoint.audience(), isComponent(endpoint.audience()) ? to : endpoint.address());
    }

    /**
     * Records that a recipient has received a sender's presence. Returns false if the {@link DeliveredPresenceIndex} is
     * full.
     */
    private boolean track(
            PresenceSenderIdentity from,
            DeliveredPresenceIndex.Watcher watcher,
            Priority sender,
            Supplier<Principal> payer) {
        if (!ledger.add(from, watcher, sender, payer)) {
            meters.untracked();
            if (endpoints.get(watcher.audience()) instanceof ClientSession session) {
                session.runLater(() -> reportUntracked(from.jid(), session));
            }
            return false;
        }
        if (!exists(from)) {
            // The sender is not in the directory. Either it has already ended, or this node is behind in the log; a
            // check after catching up with the log decides which.
            unverified.compute(from.jid(), (address, known) -> {
                Set<PresenceSenderIdentity> all = known == null ? ConcurrentHashMap.newKeySet(1) : known;
                all.add(from);
                return all;
            });
            verify(List.of(from));
        }
        return true;
    }

    /** Tells a session that it would not learn of a sender's end. A client shows the sender of a presence error as unavailable. */
    private void reportUntracked(Jid from, ClientSession session) {
        if (!followsContact(session, from)) {
            session.deliver(
                    Presence.of(Presence.Type.ERROR, from, session.address(), TOO_MANY_SENDERS.element()), null);
        }
    }

    /** Tracks presence that another node has already delivered, and that therefore cannot be refused to its sender. */
    private void trackDelivered(PresenceSenderIdentity from, DeliveredPresenceIndex.Watcher watcher) {
        track(from, watcher, Priority.ACCOUNT, () -> priorities.principal(from.jid()));
    }

    Set<PresenceSender> presenceSenders(ClientSession session) {
        Set<PresenceSender> all = new HashSet<>();
        ledger.forEach(
                session.audience(),
                (from, to) -> all.add(new PresenceSender(from.jid().toString(), from.session())));
        return all;
    }

    /** Restores the tracking for a migrated session, and notifies it of the senders that have ended in the meantime. */
    void restorePresenceSenders(ClientSession session, Set<PresenceSender> known) {
        handover.joins().restore(session);
        for (PresenceSender each : known) {
            trackDelivered(
                    new PresenceSenderIdentity(Jid.of(each.jid()), each.session()),
                    new DeliveredPresenceIndex.Watcher(session.audience(), session.address()));
        }
    }

    /** Performs the periodic work. Called about once a second. */
    public void tick() {
        verify(unverified.values().stream().flatMap(Set::stream).toList());
        if (serving.getAsBoolean()) {
            announcer.tick();
            unlisted.tick();
            lateBroadcasts.tick();
            awaited.tick().stream()
                    .filter(domain -> !isConnectedOrLeased(domain))
                    .forEach(this::onComponentEnded);
        }
    }

    public void onServingChanged(boolean isServing) {
        if (!isServing) {
            awaited.onQuorumLost();
        }
    }

    /**
     * Sends unavailable presence for senders that had already ended when their available presence arrived. A sender
     * that was missing from the directory at that time counts as ended only if it is still missing once this node has
     * caught up with the Raft log. Without a quorum, the check is postponed.
     */
    private void verify(List<PresenceSenderIdentity> senders) {
        if (senders.isEmpty()) {
            return;
        }
        tables.barrier().thenRun(() -> {
            for (PresenceSenderIdentity from : senders) {
                unverified.computeIfPresent(
                        from.jid(), (address, all) -> all.remove(from) && all.isEmpty() ? null : all);
                if (!exists(from)) {
                    onSenderEnded(from, true, session -> false);
                }
            }
        });
    }

    private boolean exists(PresenceSenderIdentity from) {
        if (BridgeInstances.isInstance(from.session())) {
            return handover.isValid(from.jid().domain(), from.session());
        }
        if (!domains.test(from.jid().domain())) {
            return isConnectedOrLeased(from.jid().domain())
                    || awaited.contains(from.jid().domain());
        }
        if (!(from.jid() instanceof FullJid full)) {
            return true;
        }
        Binding now = directory.binding(full.bareJid().toString(), full.resource());
        return now != null && (from.session().isEmpty() || now.session().equals(from.session()));
    }

    private void shareWithOtherConnections(Endpoint endpoint, boolean available, PresenceSenderIdentity from, Jid to) {
        if (isComponent(endpoint.audience())) {
            for (ComponentConnectionEntry attachment : directory.attachments(to.domain())) {
                if (!attachment.node().equals(self.get())) {
                    link.seen(attachment.node(), new Frame.PresenceSeen(Kind.DELIVERED, available, from, to));
                }
            }
        }
    }

    /**
     * Records presence that another node has delivered to a component, because that component also has a connection on
     * this node. This node's directory may not list that connection yet, so the presence is recorded without checking
     * for it. An unneeded entry is removed when its sender ends.
     */
    public void seen(Frame.PresenceSeen seen) {
        DeliveredPresenceIndex.Watcher watcher =
                new DeliveredPresenceIndex.Watcher(audience(seen.to().domain()), seen.to());
        if (seen.kind() == Kind.UNLISTED) {
            unlisted.apply(seen);
        } else if (!seen.available()) {
            ledger.remove(seen.from(), watcher);
        } else {
            trackDelivered(seen.from(), watcher);
        }
    }

    private static String audience(String domain) {
        return Endpoint.COMPONENT_AUDIENCE + domain;
    }

    private static boolean isComponent(String audience) {
        return audience.startsWith(Endpoint.COMPONENT_AUDIENCE);
    }

    private boolean isAttachedHere(String domain) {
        for (ComponentConnectionEntry attachment : directory.attachments(domain)) {
            if (attachment.node().equals(self.get())) {
                return true;
            }
        }
        return false;
    }

    /** Updates the tracking because a local endpoint has closed. Called on that endpoint's event loop. */
    public void onEndpointRemoved(Endpoint endpoint) {
        if (!isComponent(endpoint.audience())) {
            ledger.removeAudience(endpoint.audience());
        }
        if (endpoint instanceof ClientSession session) {
            handover.joins().remove(session);
        }
    }

    @Override
    public void nodeLost(NodeId node) {
        unlisted.nodeLost(node);
    }

    @Override
    public void updated(Binding before, Binding after) {
        announcer.updated(before, after);
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        Jid from = Jid.parse(binding.account() + '/' + binding.resource());
        if (from != null) {
            PresenceSenderIdentity sender = new PresenceSenderIdentity(from, binding.session());
            Set<Jid> untracked = announcer.recipientsOf(binding);
            untracked.addAll(departures.recipientsOf(sender));
            untracked.addAll(unlisted.removeAllOf(from));
            untracked.removeIf(
                    to -> ledger.contains(sender, new DeliveredPresenceIndex.Watcher(audience(to.domain()), to)));
            untracked.forEach(to -> announcer.announce(sender, to, false));
            Predicate<ClientSession> isNotified = session -> broadcasts().announcesEndOf(binding, session);
            onSenderEnded(sender, false, isNotified);
            onSenderEnded(new PresenceSenderIdentity(from, ""), false, isNotified);
        }
    }

    /**
     * Handles a new connection of a component on another node. If the component also has a connection here, this node
     * sends that node the list of senders whose presence the component has received. That node needs the list if the
     * new connection becomes the active one.
     */
    @Override
    public void attached(ComponentConnectionEntry attachment) {
        announcer.connectionChanged(attachment.domain());
        if (awaited.remove(attachment.domain()) && !ConnectorSessions.isConnector(attachment)) {
            onComponentEnded(attachment.domain());
        }
        String audience = audience(attachment.domain());
        if (attachment.node().equals(self.get())) {
            return;
        }
        for (ComponentConnectionEntry other : directory.attachments(attachment.domain())) {
            Endpoint here = other.node().equals(self.get()) ? endpoints.get(other.connection()) : null;
            if (here != null) {
                here.onLoop(() -> ledger.forEach(
                        audience,
                        (from, to) ->
                                link.seen(attachment.node(), new Frame.PresenceSeen(Kind.DELIVERED, true, from, to))));
                return;
            }
        }
    }

    @Override
    public void detached(ComponentConnectionEntry attachment, ClusterSessionDirectory.Cause cause) {
        ComponentConnectionEntry next = directory.active(attachment.domain());
        if (next != null && next.index() < attachment.index()) {
            announcer.connectionChanged(attachment.domain());
        }
        if (cause == ClusterSessionDirectory.Cause.NODE_LOST
                && next != null
                && next.node().equals(self.get())) {
            announcer.repeat(attachment.domain());
        }
        if (!isAttachedHere(attachment.domain())) {
            ledger.removeAudience(audience(attachment.domain()));
        }
        boolean hasLostLease = leases.of(attachment.domain())
                .wasHeldBy(ConnectorSessions.sessionOf(attachment.domain(), attachment.connection()));
        if (!isConnectedOrLeased(attachment.domain()) && (hasLostLease || !awaited.await(attachment, cause))) {
            onComponentEnded(attachment.domain());
        }
    }

    private boolean isConnectedOrLeased(String domain) {
        return directory.active(domain) != null || leases.of(domain).holder() != null;
    }

    /** Withdraws the presence of a component that has lost its lease, unless the end of its last connection will do that. */
    public void onLeaseEnded(String address) {
        if (ConnectorLeases.isComponent(address) && directory.active(address) == null) {
            onComponentEnded(address);
        }
    }

    private void onComponentEnded(String domain) {
        unlisted.removeAllOfComponent(domain, (from, to) -> {
            ledger.remove(from, new DeliveredPresenceIndex.Watcher(audience(to.domain()), to));
            announcer.announce(from, to, false);
        });
        withdrawPresence(
                domain, instance -> !BridgeInstances.isInstance(instance) || !handover.isValid(domain, instance));
    }

    /** Sends the departures for the presence from the matching instances of a component. */
    public void withdrawPresence(String domain, Predicate<String> instances) {
        for (PresenceSenderIdentity from : new ArrayList<>(ledger.senders())) {
            if (from.jid().domain().equals(domain) && instances.test(from.session())) {
                onSenderEnded(from, false, session -> false);
            }
        }
    }

    /** @param isLate whether the presence has arrived after its sender had ended */
    private void onSenderEnded(PresenceSenderIdentity from, boolean isLate, Predicate<ClientSession> isNotified) {
        for (DeliveredPresenceIndex.Watcher watcher : ledger.watchersOf(from)) {
            if (isComponent(watcher.audience())) {
                ledger.remove(from, watcher);
                if (binding(from.jid()) == null) {
                    unlisted.remove(from.jid(), watcher.to());
                }
                announcer.announce(from, watcher.to(), isLate);
                if (isLate || hasPresenceOfSuccessor(from.jid(), watcher)) {
                    probeSuccessor(from.jid(), watcher.to());
                }
            } else if (endpoints.get(watcher.audience()) instanceof ClientSession session
                    && !isNotified.test(session)) {
                // The entry stays until the delivery, so that a session that moves meanwhile takes it along.
                meters.announced();
                Presence unavailable = Presence.of(Presence.Type.UNAVAILABLE, from.jid(), watcher.to());
                unavailableSender.accept(session, new Envelope(unavailable, null, 0, from.session(), 0));
            } else {
                ledger.remove(from, watcher);
            }
        }
    }

    /** Forgets the sender of an unavailable presence that a session must not get. */
    public void discard(Envelope unavailable, Endpoint session) {
        session.onLoop(() -> onUnavailable((Presence) unavailable.stanza(), unavailable, session));
    }

    /** Returns whether the recipient has, or is about to get, the presence of the session that has an address now. */
    private boolean isAvailableAgain(Jid from, DeliveredPresenceIndex.Watcher watcher) {
        Binding now = binding(from);
        return hasPresenceOfSuccessor(from, watcher)
                || (now != null && isComponent(watcher.audience()) && announcer.isAvailableTo(now, watcher.to()));
    }

    /**
     * Returns whether the recipient has already received presence from a newer session with the sender's full JID. If
     * this node lags behind in the Raft log, that presence can arrive before this node learns that the older session
     * has ended, or that the newer one exists.
     */
    private boolean hasPresenceOfSuccessor(Jid from, DeliveredPresenceIndex.Watcher watcher) {
        Binding now = binding(from);
        return (now != null && ledger.contains(new PresenceSenderIdentity(from, now.session()), watcher))
                || unverified.getOrDefault(from, Set.of()).stream().anyMatch(each -> ledger.contains(each, watcher));
    }

    public boolean hasPresenceOf(String audience, Jid from) {
        return ledger.hasPresenceOf(audience, from);
    }
}
