package org.trestle.feature.federation.link;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StandbyAssignment.Standby;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.feature.federation.policy.FederationPolicy;
import org.trestle.feature.federation.session.S2sSessionDependencies;
import org.trestle.feature.federation.session.ServerSession;
import org.trestle.feature.federation.stream.ServerStreamElements;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.endpoint.OriginatorSource;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.session.ClientSession;

/**
 * Manages this node's state for all outbound links to other servers. There is one link per pair of a local and a remote
 * domain. The methods of {@link FederationGateway} are thread-safe, and everything else is confined to the federation
 * event loop.
 */
public final class OutboundLinks implements FederationGateway {
    public static final LimitedResource FEDERATION_QUEUES = LimitedResource.bytes(
                    "federation-queues",
                    "stanzas and presence for other servers",
                    "find the slow servers with \"xmpp federation links\", or " + LimitedResource.MORE_HEAP)
            .withHeap(10, 5);
    public static final LimitedResource FEDERATION_LINKS = LimitedResource.count(
                    "federation-links",
                    "links to other servers",
                    "check \"xmpp federation links\", and raise the limit with \"xmpp federation limit links <value>\"")
            .setBy("\"xmpp federation limit\"");

    private static final Logger LOG = LoggerFactory.getLogger(OutboundLinks.class);

    /**
     * The maximum number of not yet connected links that one payer may create. Each of them costs DNS lookups and
     * connection attempts.
     */
    private static final int MAX_PENDING_LINKS_PER_PAYER = 100;

    private static final int SESSION_CHECK_TICKS = 10;

    /**
     * An upper bound on the size of a stanza's tags and addresses, that is, of everything except its payload, ID and
     * language.
     */
    private static final int MAX_ADDRESS_BYTES = 8 * 1024;

    private static final StanzaError TOO_LARGE = StanzaError.of(
            StanzaError.Condition.POLICY_VIOLATION,
            "other servers accept stanzas of at most " + ServerStreamElements.MAX_STANZA_BYTES + " bytes");
    private static final StanzaError ANONYMOUS =
            StanzaError.of(StanzaError.Condition.NOT_ALLOWED, "anonymous users and guests cannot reach other servers");
    private static final StanzaError TOO_MANY_LINKS = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "this server has too many links to other servers; try again later");

    private final OutboundLinkDependencies services;
    private final S2sSessionDependencies federation;
    private final Map<DomainPair, DomainLink> links = new HashMap<>();
    private final List<ListenerRegistration> subscriptions = new ArrayList<>();
    private final LostQueueDetector lostQueues = new LostQueueDetector(this::onQueueLost);
    private final BudgetShares linkShares;
    private volatile int size;
    private volatile Map<String, Backlog> backlogs = Map.of();
    private boolean closed;
    private int ticks;

    public OutboundLinks(
            S2sSessionDependencies federation,
            Cluster cluster,
            StandbyNodeFrameSender standby,
            LinkConnector connector,
            RandomGenerator random,
            MeterRegistry registry) {
        this.federation = federation;
        this.services = new OutboundLinkDependencies(
                federation,
                cluster,
                standby,
                new ResourceBudget(FEDERATION_QUEUES, FEDERATION_QUEUES.heapBytes(), registry),
                new BackgroundTaskHealth("federation-links", registry),
                connector,
                random);
        this.linkShares = new ResourceBudget(FEDERATION_LINKS, maxLinks(), registry).perPrincipal();
    }

    private int maxLinks() {
        return federation.policy().limit(FederationLimit.LINKS);
    }

    /** Subscribes to changes of the standby node, the link owners and the sessions. May be called on any thread. */
    public void start() {
        Cluster cluster = services.cluster;
        services.takeovers.serve(
                (pair, version, rank) -> {
                    DomainLink link = links.get(pair);
                    return link != null && link.overrulesTakeover(version, rank);
                },
                federation.loop());
        subscriptions.add(cluster.standbys().onStandbyChange(standby -> execute(this::updateStandbys)));
        subscriptions.add(services.owners.follow((pair, owner) -> execute(() -> {
            lostQueues.ownerChanged(pair, owner);
            link(pair).ownerChanged(owner);
        })));
        subscriptions.add(cluster.directory().listen(new ClusterSessionDirectory.Listener() {
            @Override
            public void nodeLost(NodeId node) {
                execute(() -> {
                    updateStandbys();
                    lostQueues.nodeLost(node);
                    List.copyOf(links.values()).forEach(link -> link.nodeLost(node));
                });
            }

            @Override
            public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
                if (size > 0 && Jid.parse(binding.account() + '/' + binding.resource()) instanceof FullJid session) {
                    execute(() -> forEachSender(sender -> sender.sessionEnded(session)));
                }
            }
        }));
    }

    private void onQueueLost(DomainPair pair) {
        if (federation.isAccountDomain().test(pair.local()) && isAllowed(pair)) {
            federation.endpoints().router().repeatPresenceTo(pair.remote());
        }
    }

    private void updateStandbys() {
        List<Standby> assigned = services.cluster.standbys().majority();
        if (!services.standby.isCurrent(assigned)) {
            services.standby.change(assigned, () -> forEachSender(LinkSender::standbyChanged));
            federation.counts().replicateAll();
        }
    }

    private void execute(Runnable task) {
        federation.execute(() -> {
            if (!closed) {
                task.run();
            }
        });
    }

    private void forEachSender(Consumer<LinkSender> task) {
        for (DomainLink link : links.values()) {
            LinkSender sender = link.sender();
            if (sender != null) {
                task.accept(sender);
            }
        }
    }

    private DomainLink link(DomainPair pair) {
        DomainLink link = links.get(pair);
        return link == null ? add(pair, Principal.SERVER) : link;
    }

    private DomainLink add(DomainPair pair, Principal creator) {
        linkShares.acquire(creator, 1);
        DomainLink link = new DomainLink(services, pair, creator);
        links.put(pair, link);
        size = links.size();
        return link;
    }

    /**
     * Returns the link for a pair of domains, and creates it if necessary. Returns null if a new link would exceed a
     * limit.
     */
    private @Nullable DomainLink admit(DomainPair pair, Principal creator) {
        DomainLink link = links.get(pair);
        if (link != null) {
            return link;
        }
        linkShares.budget().setLimit(maxLinks());
        if (!linkShares.admits(creator, 1)
                || links.values().stream()
                                .filter(each -> each.isPendingFor(creator))
                                .count()
                        >= MAX_PENDING_LINKS_PER_PAYER) {
            linkShares.budget().recordRefusal();
            return null;
        }
        return add(pair, creator);
    }

    @Override
    public boolean isRemote(String domain) {
        return !federation.connections().isLocalDomain().test(domain);
    }

    @Override
    public boolean allows(String local, String remote) {
        return isAllowed(new DomainPair(local, remote));
    }

    private boolean isAllowed(DomainPair pair) {
        return federation.policy().allows(pair.remote())
                && federation.connections().isFederated().test(pair.local());
    }

    @Override
    public @Nullable StanzaError send(Stanza stanza, @Nullable StanzaSource source, StanzaOrigin origin) {
        Jid from = stanza.from();
        DomainPair pair = from == null ? null : DomainPair.ofOutbound(stanza);
        if (from == null || pair == null || !isAllowed(pair)) {
            StanzaError error = FederationGateway.notReachable(stanza);
            if (source instanceof ConnectedPeer sender) {
                sender.reportRefusal(stanza, error);
            }
            return error;
        }
        boolean isSendersOwn = source instanceof Endpoint peer
                && (peer.isComponent()
                        ? peer.address().domain().equals(from.domain())
                        : peer instanceof ClientSession && peer.address().equals(from));
        if (source instanceof ClientSession session
                && session.priority() == Priority.ANONYMOUS
                && federation.isAccountDomain().test(pair.local())) {
            session.reportRefusal(stanza, ANONYMOUS);
            return ANONYMOUS;
        }
        if (isTooLarge(stanza)) {
            return TOO_LARGE;
        }
        if (source != null && FederationGateway.isPresenceRecord(stanza)) {
            return StanzaError.of(StanzaError.Condition.BAD_REQUEST, "this ID is reserved; use another one");
        }
        int bytes = stanza.footprint();
        Principal payer = services.payerOf(stanza);
        // Unavailable presence may exceed its sender's share; see OutboundQueue.isEndOfPresence.
        Principal inTransit = stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE
                ? Principal.SERVER
                : payer;
        if (!services.budget.tryAcquire(inTransit, bytes)) {
            return OutboundLinkDependencies.QUEUE_FULL;
        }
        // Choose the sequence number by which duplicates are detected. A client's or component's stanza keeps its
        // number, so that it is recognized if the sender resends it after a failover. Any other stanza gets a
        // new number from this node, because a feature can generate several stanzas from one client stanza.
        // An error keeps the number of the stanza that it refuses.
        String sequenceId = origin.sequenceId();
        int number = isSendersOwn || StanzaOrigin.isOfRefusal(sequenceId) ? origin.sequenceNumber() : 0;
        CompletableFuture<Void> handled = deferAcknowledgement(source);
        federation.execute(() -> {
            services.budget.release(inTransit, bytes);
            QueuedStanza queued = number == 0
                    ? services.routedSequence.next(stanza, payer, federation.nanos())
                    : new QueuedStanza(stanza, payer, sequenceId, number, 0, federation.nanos());
            recordRefusal(queued);
            DomainLink link = closed ? null : admit(pair, originatorOf(source, payer));
            if (link == null) {
                services.bounce(queued, closed ? FederationGateway.notReachable(stanza) : TOO_MANY_LINKS);
                LinkFailoverBuffer.complete(handled);
            } else {
                link.submit(queued, source, handled);
            }
        });
        return null;
    }

    /**
     * Defers the acknowledgement of the stanza that {@code source} is handling until the returned future completes.
     * Returns null if there is no acknowledgement to defer.
     *
     * <p>The delay matters only if the stanza is buffered or forwarded to another node. However, that is decided later, on the
     * federation event loop, and an acknowledgement can be deferred only while its stanza is being handled.
     */
    private static @Nullable CompletableFuture<Void> deferAcknowledgement(@Nullable StanzaSource source) {
        if (!(source instanceof Endpoint endpoint)
                || !endpoint.loop().inEventLoop()
                || (endpoint instanceof ClientSession session
                        && !session.management().isEnabled())) {
            return null;
        }
        CompletableFuture<Void> handled = new CompletableFuture<>();
        endpoint.deferOnlyAckUntil(handled);
        return handled;
    }

    private void recordRefusal(QueuedStanza queued) {
        if (StanzaOrigin.isOfRefusal(queued.sequenceId())) {
            federation.counts().refusals().add(queued.sequenceId(), queued.number(), queued.stanza());
        }
    }

    private static Principal originatorOf(@Nullable StanzaSource source, Principal otherwise) {
        if (source instanceof Endpoint sender) {
            return sender.principal();
        }
        return source instanceof OriginatorSource originator ? originator.principal() : otherwise;
    }

    private static boolean isTooLarge(Stanza stanza) {
        // The ID and the language count six times, because escaping can turn one character into six bytes.
        return stanza.payload().length + 6 * (length(stanza.id()) + length(stanza.lang())) + MAX_ADDRESS_BYTES
                > ServerStreamElements.MAX_STANZA_BYTES;
    }

    private static int length(@Nullable String text) {
        return text == null ? 0 : text.length();
    }

    @Override
    public void afterSent(Runnable task) {
        federation.execute(task);
    }

    @Override
    public void sendFromLog(Stanza stanza, long logIndex) {
        DomainPair pair = DomainPair.ofOutbound(stanza);
        if (isAllowed(pair) && !isTooLarge(stanza)) {
            // Skip the limit on the number of links. These stanzas go to remote room occupants, whose number is already
            // limited.
            execute(() -> link(pair).derivedFromLog(stanza, logIndex));
        }
    }

    @Override
    public boolean checkReachable(String local, String remote) {
        DomainPair pair = new DomainPair(local, remote);
        if (!isAllowed(pair)) {
            return false;
        }
        execute(() -> link(pair).keepAlive());
        return !services.unreachable.contains(pair);
    }

    @Override
    public boolean admitsOccupant(int ofDomain, int total) {
        FederationPolicy policy = federation.policy();
        return ofDomain < policy.limit(FederationLimit.OCCUPANTS)
                && total < policy.limit(FederationLimit.TOTAL_OCCUPANTS);
    }

    @Override
    public void receive(NodeId from, ByteBuf frame, boolean senderLost) {
        FederationFrameType kind = FederationFrameType.read(frame);
        if (kind == FederationFrameType.FORWARD || kind == FederationFrameType.APPEND) {
            QueuedStanza stanza = QueuedStanza.read(frame, services::payerOf, federation.nanos());
            DomainPair pair = DomainPair.ofOutbound(stanza.stanza());
            if (StanzaOrigin.isOfRefusal(stanza.sequenceId())) {
                execute(() -> recordRefusal(stanza));
            }
            if (kind == FederationFrameType.APPEND) {
                execute(() -> link(pair).replicateAppend(from, stanza, senderLost));
            } else if (!senderLost) {
                // Accept a forwarded stanza only if the forwarding node has not been lost. The clients of a lost node
                // resend their stanzas, which would cause duplicates.
                execute(() -> link(pair).forwarded(stanza));
            }
        } else if (kind != null) {
            String key = StanzaCodec.text(frame);
            ByteBuf rest = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(frame));
            execute(() -> {
                if (kind == FederationFrameType.COUNT) {
                    federation.counts().record(key, rest.readInt());
                } else if (kind == FederationFrameType.JOURNAL) {
                    federation.counts().recordJournal(key, rest);
                } else {
                    link(DomainPair.ofKey(key)).receive(from, kind, rest);
                }
            });
        }
    }

    @Override
    public void returned(ByteBuf frame, Duration age, Predicate<Stanza> isFenced) {
        if (FederationFrameType.read(frame) != FederationFrameType.FORWARD) {
            return; // A new standby gets the whole queue anyway, and a request for confirmation is repeated.
        }
        QueuedStanza stanza = QueuedStanza.read(frame, services::payerOf, federation.nanos());
        if (isFenced.test(stanza.stanza())) {
            return;
        }
        Runnable task = () -> link(DomainPair.ofOutbound(stanza.stanza())).returned(stanza, age);
        if (federation.loop().inEventLoop() && !closed) {
            task.run();
        } else {
            execute(task);
        }
    }

    /**
     * Passes a bidirectional stream that a remote server has opened to the outbound link for the same pair of domains,
     * so that the link can send on it.
     */
    public void offer(ServerSession stream) {
        DomainPair pair = stream.stream().pair();
        DomainLink link = closed ? null : admit(pair, Principal.remote(pair.remote(), pair.remote()));
        if (link != null) {
            link.offer(stream);
        }
    }

    public void policyChanged() {
        linkShares.budget().setLimit(maxLinks());
        forEachSender(LinkSender::policyChanged);
    }

    /**
     * Resends the link queues to the standby node and reconnects the links. Called when this node has regained its
     * quorum.
     */
    public void servingAgain() {
        services.standby.change(
                services.cluster.standbys().majority(), () -> forEachSender(LinkSender::standbyChanged));
        links.values().forEach(DomainLink::servingAgain);
    }

    /** Applies the timeouts, and moves the links away while the node is draining. Called about once a second. */
    public void tick(boolean draining) {
        updateStandbys();
        if (!services.cluster.serving()) {
            return;
        }
        lostQueues.tick();
        backlogs = measureBacklogs();
        if (links.isEmpty()) {
            return;
        }
        long now = federation.nanos();
        Set<NodeId> up = Set.copyOf(services.cluster.members().serversUp());
        boolean crowded = links.size() >= maxLinks() - maxLinks() / 10;
        for (DomainLink link : List.copyOf(links.values())) {
            if (!link.tick(now, up, crowded)) {
                links.remove(link.pair());
                linkShares.release(link.creator(), 1);
            }
        }
        size = links.size();
        forEachSender(draining ? LinkSender::transfer : LinkSender::cancelTransfer);
        if (++ticks % SESSION_CHECK_TICKS == 0) {
            forEachSender(LinkSender::checkSessions);
        }
    }

    private Map<String, Backlog> measureBacklogs() {
        Map<String, Backlog> found = new HashMap<>();
        for (DomainLink link : links.values()) {
            LinkSender sender = link.sender();
            if (sender != null && !sender.queue().stanzas().isEmpty()) {
                found.merge(link.pair().remote(), sender.measureQueue(), Backlog::plus);
            }
        }
        return found;
    }

    @Override
    public Map<String, Backlog> backlogs() {
        return backlogs;
    }

    /**
     * Starts to hand this node's outbound links over to its standby node. Returns false if there are no more links that
     * can be handed over.
     */
    public boolean transfer() {
        return links.values().stream().filter(DomainLink::transfer).count() > 0;
    }

    /** Returns the links that this node owns. */
    public List<LinkStatus> status() {
        List<LinkStatus> all = new ArrayList<>();
        for (DomainLink link : links.values()) {
            LinkSender sender = link.sender();
            if (sender != null) {
                all.add(new LinkStatus(
                        link.pair(), sender.isConnected(), sender.measureQueue(), sender.failure(), sender.backlog()));
            }
        }
        return all;
    }

    /** Gives up ownership of the outbound links that this node still owns, and unsubscribes from cluster events. */
    public void close() {
        int undelivered = status().stream().mapToInt(LinkStatus::queuedStanzas).sum();
        if (undelivered > 0) {
            LOG.warn(
                    "stopping with {} unacknowledged stanzas for other servers, because no standby took them over",
                    undelivered);
        }
        closed = true;
        subscriptions.forEach(ListenerRegistration::close);
        links.values().forEach(DomainLink::abandon);
        links.clear();
        size = 0;
    }
}
