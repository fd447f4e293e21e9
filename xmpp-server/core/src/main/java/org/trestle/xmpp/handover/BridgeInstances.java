package org.trestle.xmpp.handover;

import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;

/**
 * Identifies the successive instances of the call bridges whose calls are handed over. An instance is one session that has held the
 * lease, and all nodes give it the same ID. Stateless and thread-safe.
 */
public final class BridgeInstances {
    /** Stands for a component whose calls are not handed over, and for a connection without a lease. */
    static final String NONE = "";

    private static final String ID_PREFIX = "instance/";

    private final Cluster cluster;
    private final ConnectorLeases leases;
    private final Predicate<String> hasHandover;

    /** @param hasHandover whether a domain belongs to a call bridge with that setting */
    BridgeInstances(Cluster cluster, ConnectorLeases leases, Predicate<String> hasHandover) {
        this.cluster = cluster;
        this.leases = leases;
        this.hasHandover = hasHandover;
    }

    /** Returns whether an ID is that of an instance, and not that of a client's session. */
    public static boolean isInstance(String id) {
        return id.startsWith(ID_PREFIX);
    }

    static String idOf(String session) {
        return ID_PREFIX + session.substring(session.indexOf('/') + 1);
    }

    boolean isEnabled(String domain) {
        return hasHandover.test(domain);
    }

    /** Returns whether the calls of a domain are recorded, and handed over in order. */
    boolean isOrdered(String domain) {
        return cluster.level() >= Cluster.LEVEL_ORDERED_HANDOVER && hasHandover.test(domain);
    }

    /** Returns the session of this cluster that has an address, or null. */
    @Nullable
    Binding bindingOf(Jid user) {
        String resource = user.resource();
        return resource == null ? null : cluster.directory().binding(user.bare().toString(), resource);
    }

    boolean hasSessionEnded(Seat seat) {
        return seat.isLocal && bindingOf(seat.user) == null;
    }

    /** Returns the instance to which a stanza that arrives from this domain now belongs, or an empty string. */
    public String sender(String domain) {
        if (!isEnabled(domain)) {
            return NONE;
        }
        ComponentConnectionEntry active = cluster.directory().active(domain);
        return known(domain).stream()
                .filter(each -> active == null || each.equals(of(active)))
                .findFirst()
                .orElse(NONE);
    }

    /** Returns every ID that {@link #sender} may have returned for presence that is still valid, newest first. */
    public List<String> known(String domain) {
        Lease lease = leases.of(domain);
        Stream<String> sessions = Stream.concat(
                Stream.ofNullable(lease.holder()).map(Lease.Holder::session),
                lease.history().stream().map(Lease.Ending::session));
        return Stream.concat(sessions.map(BridgeInstances::idOf), Stream.of(NONE))
                .toList();
    }

    /** Returns the instance that holds the lease, or {@link #NONE}. */
    String holder(String domain) {
        Lease.Holder holder = leases.of(domain).holder();
        return holder == null ? NONE : idOf(holder.session());
    }

    /** Returns whether the holder's connector withholds all stanzas until its program has proved that it works. */
    boolean isStarting(String domain) {
        Lease.Holder holder = leases.of(domain).holder();
        return holder != null && holder.program() == ProgramState.STARTING;
    }

    /** Returns the connection that receives the bridge's stanzas, or null unless it is one of the holder. */
    @Nullable
    ComponentConnectionEntry connection(String domain) {
        ComponentConnectionEntry active = cluster.directory().active(domain);
        return active != null && of(active).equals(holder(domain)) ? active : null;
    }

    static String of(ComponentConnectionEntry connection) {
        return idOf(ConnectorSessions.sessionOf(connection.domain(), connection.connection()));
    }

    /** Returns false if what was sent over a connection may have been lost with it. */
    boolean isListed(ComponentConnectionEntry connection) {
        return cluster.directory().attachments(connection.domain()).contains(connection);
    }

    /** Returns when an instance has ended, or null unless it has and another one can continue its calls. */
    @Nullable
    Instant endOf(String domain, String instance) {
        Lease lease = leases.of(domain);
        return lease.history().stream()
                .filter(each -> idOf(each.session()).equals(instance) && isEnabled(domain))
                .map(Lease.Ending::time)
                .findFirst()
                .orElse(null);
    }

    boolean hasEndedLast(String domain, String instance) {
        return leases.of(domain).history().stream()
                .limit(1)
                .anyMatch(each -> idOf(each.session()).equals(instance));
    }
}
