package org.trestle.xmpp.component;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.stream.Referrals;

/**
 * Moves the components of this node to others, one connection after the other: the next one is asked to go when the component of
 * the last one is on another node. A component with two connections here keeps one until then. Called by one thread at a time.
 */
public final class ComponentMoves {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentMoves.class);
    /** One that knows no other node must not hold up the rest. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    /** What other nodes had sent before they knew that the connection goes. */
    private static final Duration UNDER_WAY = Duration.ofMillis(100);

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final Timers timers;
    private final Referrals referrals;
    private final Set<String> sent = new HashSet<>();
    private volatile @Nullable String moving;
    private long since;

    public ComponentMoves(Cluster cluster, Endpoints endpoints, Timers timers, Referrals referrals) {
        this.cluster = cluster;
        this.endpoints = endpoints;
        this.timers = timers;
        this.referrals = referrals;
    }

    /** The component that has been asked to go, until it is on another node; null when none is on its way. Any thread. */
    public @Nullable String moving() {
        return moving;
    }

    /** Called a few times a second. */
    public void step() {
        String last = moving;
        if (last != null) {
            boolean late = timers.nanos() - since > PATIENCE.toNanos();
            if (!isElsewhere(last) && !late) {
                return;
            }
            if (late) {
                LOG.warn(
                        "component={} was asked to go to another node, and has not come to one: does it know them?",
                        last);
            }
            moving = null;
        }
        ComponentConnection next = referrals.isAnywhere() ? next() : null;
        if (next != null) {
            String domain = next.address().domain();
            sent.add(domain);
            moving = domain;
            since = timers.nanos();
            leave(next);
        }
    }

    private boolean isElsewhere(String domain) {
        return attachments(domain).stream().anyMatch(each -> !each.node().equals(cluster.self()));
    }

    private List<Attachment> attachments(String domain) {
        return cluster.directory().attachments(domain);
    }

    /** Of the components in their order, the oldest connection: what is sent to them goes on to the newest one. */
    private @Nullable ComponentConnection next() {
        TreeMap<String, ComponentConnection> oldest = new TreeMap<>();
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection && !connection.isParting()) {
                oldest.merge(
                        connection.address().domain(),
                        connection,
                        (one, other) -> one.since().isAfter(other.since()) ? other : one);
            }
        }
        for (ComponentConnection connection : oldest.values()) {
            String domain = connection.address().domain();
            if (!sent.contains(domain) || isElsewhere(domain)) {
                return connection;
            }
        }
        return null;
    }

    /** First nobody sends to it any more, then its stream ends. */
    private void leave(ComponentConnection connection) {
        String domain = connection.address().domain();
        LOG.info("component={} is asked to go to another node", domain);
        CompletionStage<Void> known = cluster.directory()
                .detach(domain, connection.id())
                .thenCompose(done -> cluster.tables().everywhere());
        known.whenComplete((done, failed) -> timers.after(UNDER_WAY, () -> connection.leave(referrals.next(0))));
    }
}
