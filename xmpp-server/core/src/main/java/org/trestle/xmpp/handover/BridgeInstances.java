package org.trestle.xmpp.handover;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ReadSet;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.Pools;

/**
 * Identifies the successive instances that have the calls of a bridge. An instance is one session that has held the lease, and all nodes
 * give it the same ID. In a pool, the methods with an address answer from the {@link CallPlacement} of its call. Stateless and thread-safe.
 */
public final class BridgeInstances {
    /** Stands for a component whose instances are not told apart, and for a connection without a lease. */
    static final String NONE = "";

    private static final String ID_PREFIX = "instance/";

    private final Pools pools;
    private final Predicate<String> hasHandover;

    /** @param hasHandover whether a domain belongs to a call bridge with that setting */
    BridgeInstances(Pools pools, Predicate<String> hasHandover) {
        this.pools = pools;
        this.hasHandover = hasHandover;
    }

    /** Returns whether an ID is that of an instance, and not that of a client's session. */
    public static boolean isInstance(String id) {
        return id.startsWith(ID_PREFIX);
    }

    static String idOf(String session) {
        return ID_PREFIX + session.substring(session.indexOf('/') + 1);
    }

    private static String sessionOf(String domain, String instance) {
        return Endpoint.COMPONENT_AUDIENCE
                + domain
                + '/'
                + CallPlacement.withoutRepetition(instance.substring(ID_PREFIX.length()));
    }

    Pools pools() {
        return pools;
    }

    private Cluster cluster() {
        return pools.cluster();
    }

    public boolean hasHandover(String domain) {
        return hasHandover.test(domain);
    }

    /** Returns whether the participants of a domain's calls are tracked by instance, and recorded for an ordered handover. */
    boolean isEnabled(String domain) {
        return hasHandover(domain) || pools.isPool(domain);
    }

    /** Returns the session of this cluster that has an address, or null. */
    @Nullable
    Binding bindingOf(Jid user) {
        String resource = user.resource();
        return resource == null
                ? null
                : cluster().directory().binding(user.bare().toString(), resource);
    }

    boolean hasSessionEnded(Seat seat) {
        return seat.isLocal && bindingOf(seat.user) == null;
    }

    /** Returns who has the call at an address, and who has had it. A decision does not depend on this read. */
    Lease leaseOf(Jid address) {
        return ReadSet.untracked(() -> {
            if (!pools.isPool(address.domain())) {
                return pools.leases().of(address.domain());
            }
            CallPlacement placement = pools.placements().find(address);
            return placement == null ? Lease.UNUSED : pools.leaseOf(placement);
        });
    }

    /** Returns the ID with which a connector's session acts in the call at an address. */
    String idAt(Jid address, String session) {
        CallPlacement placement =
                pools.isPool(address.domain()) ? pools.placements().find(address) : null;
        return idOf(placement == null ? session : placement.termOf(session));
    }

    /**
     * Returns the instance to which a stanza that arrives from this address now belongs, or an empty string.
     *
     * @param session the session that has sent the stanza; any other text if that is not known
     */
    public String sender(Jid from, String session) {
        String domain = from.domain();
        if (pools.isPool(domain)) {
            return ConnectorSessions.isSession(session) && session.contains("/") ? idAt(from, session) : holder(from);
        }
        if (!hasHandover(domain)) {
            return NONE;
        }
        ComponentConnectionEntry active = cluster().directory().active(domain);
        return known(from).stream()
                .filter(each -> active == null || each.equals(of(active)))
                .findFirst()
                .orElse(NONE);
    }

    /** Returns the instances that have had the call at an address, newest first, followed by {@link #NONE}. */
    public List<String> known(Jid address) {
        Lease lease = leaseOf(address);
        Stream<String> sessions = Stream.concat(
                Stream.ofNullable(lease.holder()).map(Lease.Holder::session),
                lease.history().stream().map(Lease.Ending::session));
        return Stream.concat(sessions.map(BridgeInstances::idOf), Stream.of(NONE))
                .toList();
    }

    /** Returns the instance that has the call at an address, or {@link #NONE}. */
    public String holder(Jid address) {
        Lease.Holder holder = leaseOf(address).holder();
        return holder == null ? NONE : idOf(holder.session());
    }

    /** Returns the current state of an instance's own lease, or null if it has lost that. */
    Lease.@Nullable Holder ownLease(String domain, String instance) {
        if (!isInstance(instance)) {
            return null;
        }
        String session = sessionOf(domain, instance);
        Lease lease = pools.leases().of(domain, session);
        return lease.isHeldBy(session) ? lease.holder() : null;
    }

    /** Returns the name of an instance's connector, or an empty string if it has lost its lease. A decision does not depend on this read. */
    String nameOf(String domain, String instance) {
        return ReadSet.untracked(() -> {
            Lease.Holder holder = ownLease(domain, instance);
            return holder == null ? "" : holder.instance().name();
        });
    }

    /** Returns whether an instance's connector withholds all stanzas until its program has proved that it works. */
    boolean isStarting(String domain, String instance) {
        Lease.Holder holder = ownLease(domain, instance);
        return holder != null && holder.program() == ProgramState.STARTING;
    }

    /** Returns the connection that receives the stanzas for an address, or null unless it is one of the holder. */
    @Nullable
    ComponentConnectionEntry connection(Jid address) {
        return connection(address.domain(), holder(address));
    }

    /** Returns the connection that receives the stanzas of an instance, or null if it gets none now. */
    @Nullable
    ComponentConnectionEntry connection(String domain, String instance) {
        if (pools.isPool(domain)) {
            return isInstance(instance) ? pools.connectionOf(sessionOf(domain, instance)) : null;
        }
        ComponentConnectionEntry active = cluster().directory().active(domain);
        return active != null && of(active).equals(instance) ? active : null;
    }

    static String of(ComponentConnectionEntry connection) {
        return idOf(ConnectorSessions.sessionOf(connection.domain(), connection.connection()));
    }

    /** Completes when the nodes at which a bridge's stanzas can arrive have applied what this one has. It never fails. */
    CompletionStage<Void> appliedAtBridge(String domain) {
        return cluster()
                .tables()
                .awaitAppliedEverywhere(node -> cluster().directory().attachments(domain).stream()
                        .anyMatch(each -> each.node().equals(node)))
                .exceptionally(unavailable -> null);
    }

    /** Returns false if what was sent over a connection may have been lost with it. */
    boolean isListed(ComponentConnectionEntry connection) {
        return cluster().directory().attachments(connection.domain()).contains(connection);
    }

    /** Returns when an instance has lost the call at an address, or null if it is not among the latest that have. */
    @Nullable
    Instant endOf(Jid address, String instance) {
        return leaseOf(address).history().stream()
                .filter(each -> idOf(each.session()).equals(instance))
                .map(Lease.Ending::time)
                .findFirst()
                .orElse(null);
    }

    /** Returns whether an instance is in a pool, and is or may be about to become the first owner of a call. */
    boolean isFirstOwner(Jid call, String instance) {
        if (!pools.isPool(call.domain()) || ownLease(call.domain(), instance) == null) {
            return false;
        }
        CallPlacement placement = pools.placements().find(call);
        if (placement != null && idOf(placement.term()).equals(instance)) {
            return placement.formers().isEmpty();
        }
        return placement == null || pools.isChangingOwner(placement);
    }

    boolean hasEndedLast(Jid address, String instance) {
        return leaseOf(address).history().stream()
                .limit(1)
                .anyMatch(each -> idOf(each.session()).equals(instance));
    }
}
