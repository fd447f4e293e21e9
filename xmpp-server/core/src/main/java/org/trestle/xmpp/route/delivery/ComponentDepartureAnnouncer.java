package org.trestle.xmpp.route.delivery;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.LeaseState;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.pool.PoolRouter;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.session.PresenceRules;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Tells components that a session is gone (RFC 6121 4.5.2, 4.6.3). The recipients follow from the session's directory entry and its
 * account's roster, so they do not depend on the connection or the node that has delivered its presence. Thread-safe.
 */
final class ComponentDepartureAnnouncer {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentDepartureAnnouncer.class);

    /** A new connection first gets the stanzas that have waited for it, because a departure should not overtake them. */
    private static final int REPEAT_DELAY_TICKS = 2;

    /** This exceeds the time until a silent node is declared lost, or a connector gives up a silent connection. */
    private static final int FAILOVER_SECONDS = 30;

    private final Cluster cluster;
    private final PoolRouter pools;
    private final LocalDomains domains;
    private final SessionLimits limits;
    private final ClusterSessionDirectory directory;
    private final PresenceRules subscriptions;
    private final Predicate<Jid> isComponent;
    private final ComponentDepartures recent;
    private final RouteMeters meters;
    private final Consumer<Envelope> router;

    /** The components whose connections have changed, with the ticks until their departures are repeated. */
    private final Map<String, Integer> changed = new ConcurrentHashMap<>();

    ComponentDepartureAnnouncer(
            Cluster cluster,
            PoolRouter pools,
            LocalDomains domains,
            SessionLimits limits,
            PresenceRules subscriptions,
            Predicate<Jid> isComponent,
            ComponentDepartures recent,
            RouteMeters meters,
            Consumer<Envelope> router) {
        this.cluster = cluster;
        this.pools = pools;
        this.domains = domains;
        this.limits = limits;
        this.directory = cluster.directory();
        this.subscriptions = subscriptions;
        this.isComponent = isComponent;
        this.recent = recent;
        this.meters = meters;
        this.router = router;
    }

    /** Returns the component addresses to which a session is available. */
    Set<Jid> recipientsOf(Binding session) {
        Set<Jid> recipients = new LinkedHashSet<>(SessionAvailabilityCodec.components(session));
        if (SessionAvailabilityCodec.isAvailable(session) && Jid.parse(session.account()) instanceof BareJid account) {
            subscriptions.otherSubscribers(account).stream().filter(isComponent).forEach(recipients::add);
        }
        return recipients;
    }

    /** Returns whether a session is available to a component address. */
    boolean isAvailableTo(Binding session, Jid to) {
        return SessionAvailabilityCodec.components(session).contains(to)
                || (SessionAvailabilityCodec.isAvailable(session)
                        && to.resource() == null
                        && subscriptions.isSubscriber(BareJid.of(session.account()), to));
    }

    /** Remembers to whom a session is about to send unavailable presence, in case that is lost or was withheld. */
    void updated(Binding before, Binding after) {
        Set<Jid> earlier = new HashSet<>(SessionAvailabilityCodec.components(before));
        for (Jid to : SessionAvailabilityCodec.components(after)) {
            if (!earlier.contains(to)) {
                recent.removeOtherNicknames(BareJid.of(after.account()).withResource(after.resource()), to);
            }
        }
        boolean hasWithdrawn =
                SessionAvailabilityCodec.isAvailable(before) && !SessionAvailabilityCodec.isAvailable(after);
        for (Jid to : hasWithdrawn ? recipientsOf(before) : SessionAvailabilityCodec.components(before)) {
            if (!isAvailableTo(after, to)) {
                PresenceSenderIdentity from = new PresenceSenderIdentity(
                        BareJid.of(after.account()).withResource(after.resource()), after.session());
                if (recent.isWithheld(from, to)) {
                    announce(from, to, true);
                } else {
                    recent.add(from, to, directory.appliedIndex(), false);
                }
            }
        }
    }

    /** @param isLate whether the component may have received the presence after the sender's departure */
    void announce(PresenceSenderIdentity from, Jid to, boolean isLate) {
        long index = directory.appliedIndex();
        recent.add(from, to, index, true);
        ComponentConnectionEntry active =
                pools.isPool(to.domain()) ? pools.connectionFor(to) : directory.active(to.domain());
        if (active != null && (isLate || active.node().equals(cluster.self()))) {
            meters.announced();
            router.accept(ComponentDepartures.of(from.jid(), to, isLate ? 0 : index));
        }
    }

    /**
     * Returns whether a departure must wait until this node knows that it was not declared lost during a pause. If it was, the sender
     * may have returned over the component's next connection, and the other nodes have repeated the departures that still hold.
     */
    boolean defersAfterPause(Envelope departure) {
        LeaseState lease = cluster.leaseState();
        if (lease == LeaseState.IN_DOUBT) {
            cluster.awaitLeaseDecision().thenRun(() -> {
                if (cluster.leaseState() != LeaseState.ENDED) {
                    router.accept(departure);
                }
            });
        }
        return lease != LeaseState.VALID;
    }

    void connectionChanged(String domain) {
        recent.connectionChanged(domain);
        changed.put(domain, REPEAT_DELAY_TICKS);
    }

    /** Every node repeats the departures, because that of the new connection may have started after them. */
    void repeat(String domain) {
        ComponentConnectionEntry active = directory.active(domain);
        if (active != null) {
            recent.recentFor(domain, ConnectorSessions.isConnector(active)).forEach(router);
            if (recent.takeOverflow(domain)) {
                router.accept(StanzaBouncer.lossNotice(
                        domains,
                        Jid.of(domain),
                        "this component may have missed more departures than the server keeps; ping the participants"));
                LOG.warn(
                        "component={} has reconnected after more departures than a node keeps, and may still show users who have left; restart it if it does",
                        domain);
            }
        }
    }

    /** Called about once a second while this node serves. */
    void tick() {
        changed.replaceAll((domain, ticks) -> ticks - 1);
        changed.keySet().stream()
                .filter(domain -> changed.remove(domain, 0))
                .toList()
                .forEach(this::repeat);
        recent.tick(domain -> directory.active(domain) != null && !changed.containsKey(domain), this::retentionSeconds);
    }

    /** A departure outlasts the time for which the connection that carried it can be dead without being closed. */
    private long retentionSeconds(String domain) {
        ComponentConnectionEntry active = directory.active(domain);
        return active != null && ConnectorSessions.isConnector(active)
                ? FAILOVER_SECONDS
                : FAILOVER_SECONDS
                        + limits.idleTimeout().plus(limits.pingTimeout()).toSeconds();
    }
}
