package org.trestle.xmpp.component;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.stream.StreamError;

/**
 * Applies the timeouts of the {@link ConnectorLeases}, and closes this node's streams of sessions that have lost theirs.
 *
 * <p>A lease needs no periodic commit. It lasts while its holder has a connection, which the connection's node closes after
 * {@link Endpoint#CONNECTOR_SILENCE_TIMEOUT}. Only the seconds in which this node serves count.
 *
 * <p>A pool has no standby that would ask for a lease. Another instance that has kept working takes that role, so an outage of all
 * instances ends no lease early.
 *
 * <p>A standby that was itself cut off from all nodes leaves the holder 8 s to return.
 */
public final class LeaseMonitor implements ClusterSessionDirectory.Listener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseMonitor.class);

    /** How long a holder may have no connection before a standby may take over. It needs about a second to reach another node. */
    private static final int TAKEOVER_SECONDS = 5;

    /** The same time after an outage of this node, or while a holder that has renewed its lease waits for its connection. */
    private static final int RECOVERY_SECONDS = 15;

    /** A pool gives up an absent instance this much earlier, because the handover of its calls must fit into 10 s too. */
    private static final int POOL_SAVED_SECONDS = 2;

    /** How long a holder may have no connection if no standby takes over. */
    private static final int EXPIRY_SECONDS = 30;

    /** How long a standby stays listed once it no longer counts as asking. A service account's program pauses between its logins. */
    private static final int STANDBY_SECONDS = 9;

    /** How long a holder may take to yield. Its connector waits up to a second for the program, and then for acknowledgements. */
    private static final int YIELD_SECONDS = 4;

    /** How long two instances must coexist to count as a pair. A restarted connector briefly waits for its own former lease. */
    private static final int PAIRING_SECONDS = 5;

    /** How long another instance of a pool must have worked before it may take over. This leaves the holder time after a common outage. */
    private static final int WITNESS_SECONDS = 8;

    /** The connectors of a pool notice a common hang of their programs up to this much apart. */
    private static final int HANG_SECONDS = 3;

    /** How long the lease of an instance that has gone is kept while its pool has many. */
    private static final int CROWDED_HISTORY_SECONDS = 60;

    private static final int HISTORY_SECONDS = 24 * 60 * 60;

    private enum Contact {
        CONNECTED,
        /** Another node serves the session, and only that node knows whether it has a connection. */
        UNKNOWN,
        DISCONNECTED,
        /** The service account's session waits on this node. A connector notices that earlier than the loss of a node. */
        DETACHED,
        /** The service account's session has ended, or is about to be bound. */
        UNBOUND
    }

    /** The timers of one lease. Only {@link #tick} uses them. */
    private static final class Counters {
        final Map<Lease.Standby, Integer> silentStandbys = new HashMap<>();
        String session = "";
        int renewals;
        int absentSeconds;
        int takeoverSeconds = TAKEOVER_SECONDS;
        int unusedSeconds;
        int yieldingSeconds;
        int pairedSeconds;
        int workingSeconds;
        int unresponsiveSeconds;
        CompletableFuture<?> commit = CompletableFuture.completedFuture(null);
    }

    private final Cluster cluster;
    private final ConnectorLeases leases;
    private final Endpoints endpoints;
    private final Timers timers;
    private final List<ListenerRegistration> subscriptions;
    private final Map<String, Counters> counters = new HashMap<>();
    private final AtomicInteger servingSeconds = new AtomicInteger();

    public LeaseMonitor(Cluster cluster, ConnectorLeases leases, Endpoints endpoints, Timers timers) {
        this.cluster = cluster;
        this.leases = leases;
        this.endpoints = endpoints;
        this.timers = timers;
        subscriptions = List.of(
                cluster.directory().listen(this),
                leases.onEnded(this::onEnded),
                leases.onChanged(this::askToYield),
                cluster.onServing(serving -> servingSeconds.set(0)));
    }

    @Override
    public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
        String address = ConnectorLeases.addressOf(binding);
        if (leases.of(address).isHeldBy(binding.session())) {
            Lease.Cause ending = cause == ClusterSessionDirectory.Cause.CLOSED && !binding.waiting()
                    ? Lease.Cause.CLOSED
                    : Lease.Cause.UNREACHABLE;
            timers.after(Duration.ZERO, () -> leases.release(address, binding.session(), ending));
        }
    }

    private void onEnded(String address, String session) {
        leases.of(address).history().stream()
                .filter(each -> each.session().equals(session) && cluster.serving())
                .forEach(each -> LOG.info(
                        "instance={} host={} is no longer active as {}: {}",
                        each.instance().name(),
                        each.instance().host(),
                        LeaseAddress.jidOf(address),
                        each.cause().name().toLowerCase(Locale.ROOT)));
        fence(address, session);
    }

    /** A holder that yields can still deliver its last stanzas, and return those that its program has not read. */
    private void askToYield(String address, Lease lease) {
        Lease.Holder holder = lease.holder();
        if (holder == null || !lease.isYielding()) {
            return;
        }
        Stream.concat(Stream.of(holder.session()), connectionsOf(address, holder.session()))
                .flatMap(each -> Stream.ofNullable(endpoints.get(each)))
                .forEach(endpoint -> endpoint.runLater(() -> {
                    if (endpoint.stream().leaseRequest() == null) {
                        endYield(address, holder);
                    } else {
                        endpoint.stream().sendXml(ConnectorProtocol.YIELD.toString());
                    }
                }));
    }

    private CompletionStage<Lease> endYield(String address, Lease.Holder holder) {
        return leases.update(
                address,
                lease -> lease.isYielding() && lease.isHeldBy(holder.session())
                        ? lease.vacated(Lease.Cause.SWITCHED, timers.now(), "")
                        : lease);
    }

    private void fence(String address, String session) {
        if (endpoints.get(session) instanceof ClientSession client) {
            // Smack does not connect again after a conflict.
            client.closeAsReplaced(StreamError.of(StreamError.Condition.RESET, ConnectorProtocol.LEASE_ENDED));
        }
        connectionsOf(address, session)
                .flatMap(each -> Stream.ofNullable(endpoints.get(each)))
                .forEach(each -> each.close(Components.LEASE_ENDED));
    }

    private Stream<String> connectionsOf(String address, String session) {
        String domain = LeaseAddress.jidOf(address);
        return cluster.directory().attachments(domain).stream()
                .map(ComponentConnectionEntry::connection)
                .filter(each -> ConnectorSessions.sessionOf(domain, each).equals(session));
    }

    private Contact contactWith(String address, String session) {
        if (ConnectorLeases.isComponent(address)) {
            return connectionsOf(address, session).findAny().isPresent() ? Contact.CONNECTED : Contact.DISCONNECTED;
        }
        Binding binding = leases.bindingOf(address);
        if (binding == null || !binding.session().equals(session)) {
            return Contact.UNBOUND;
        }
        if (binding.waiting()) {
            return Contact.DISCONNECTED;
        }
        if (!binding.node().equals(cluster.self())) {
            return Contact.UNKNOWN;
        }
        return endpoints.get(session) instanceof ClientSession client
                        && !client.isDetached()
                        && client.stream().leaseRequest() != null
                ? Contact.CONNECTED
                : Contact.DETACHED;
    }

    /** Called about once a second while this node serves. A failed commit is repeated by the next call. */
    public void tick() {
        servingSeconds.updateAndGet(seconds -> Math.min(seconds + 1, EXPIRY_SECONDS));
        Map<String, Lease> all = leases.all();
        counters.keySet().retainAll(all.keySet());
        leases.expireRequests();
        all.forEach(this::countHealth);
        all.forEach((address, lease) -> {
            Counters counted = counters.computeIfAbsent(address, first -> new Counters());
            // A former holder's session may have moved here since it has lost the lease.
            lease.history().forEach(each -> fence(address, each.session()));
            Lease.Holder holder = lease.holder();
            if (holder != null) {
                checkHolder(address, holder, counted);
            }
            counted.yieldingSeconds = lease.isYielding() ? counted.yieldingSeconds + 1 : 0;
            long stopSeconds = lease.pairing().isStopping() ? ConnectorProtocol.STOP_TIMEOUT.toSeconds() : 0;
            if (holder != null && counted.yieldingSeconds >= YIELD_SECONDS + stopSeconds) {
                submit(counted, () -> endYield(address, holder));
            }
            if (holder != null
                    && counted.unresponsiveSeconds > HANG_SECONDS
                    && !lease.isYielding()
                    && hasWitness(address)) {
                submit(
                        counted,
                        () -> leases.update(
                                address,
                                now -> holder.equals(now.holder())
                                        ? now.yieldingTo(holder.instance().name())
                                        : now));
            }
            checkPairing(address, lease, counted);
            checkStandbys(address, lease, counted);
            counted.unusedSeconds = lease.isInUse() ? 0 : counted.unusedSeconds + 1;
            if (counted.unusedSeconds > (isInCrowdedPool(address) ? CROWDED_HISTORY_SECONDS : HISTORY_SECONDS)) {
                submit(counted, () -> leases.forget(address));
            }
        });
    }

    private void countHealth(String address, Lease lease) {
        if (LeaseAddress.isInPool(address)) {
            Counters counted = counters.computeIfAbsent(address, first -> new Counters());
            Lease.Holder holder = lease.holder();
            boolean works = holder != null
                    && (holder.program() == ProgramState.WORKING || holder.program() == ProgramState.UNKNOWN)
                    && contactWith(address, holder.session()) == Contact.CONNECTED;
            counted.workingSeconds = works ? Math.min(counted.workingSeconds + 1, servingSeconds.get()) : 0;
            counted.unresponsiveSeconds =
                    holder != null && holder.isUnresponsive() ? counted.unresponsiveSeconds + 1 : 0;
        }
    }

    /** Returns whether a lease belongs to a pool in which another instance has kept working. */
    private boolean hasWitness(String address) {
        return LeaseAddress.isInPool(address)
                && leases.poolOf(LeaseAddress.jidOf(address)).keySet().stream()
                        .flatMap(each -> Stream.ofNullable(counters.get(each)))
                        .anyMatch(each -> each.workingSeconds >= WITNESS_SECONDS);
    }

    private boolean isInCrowdedPool(String address) {
        return LeaseAddress.isInPool(address)
                && leases.poolOf(LeaseAddress.jidOf(address)).size() > Pools.MAX_LEASES / 2;
    }

    private void checkHolder(String address, Lease.Holder holder, Counters counted) {
        boolean isSameSession = holder.session().equals(counted.session);
        if (!isSameSession || holder.renewals() != counted.renewals) {
            counted.takeoverSeconds = isSameSession ? RECOVERY_SECONDS : TAKEOVER_SECONDS;
            counted.absentSeconds = 0;
            counted.session = holder.session();
            counted.renewals = holder.renewals();
        }
        Contact contact = contactWith(address, holder.session());
        UnaryOperator<Lease> transition = transition(holder, contact, counted, hasWitness(address));
        if (transition != null) {
            // After the barrier, this node knows every renewal and connection that has preceded its decision.
            submit(
                    counted,
                    () -> cluster.tables()
                            .barrier()
                            .thenCompose(applied -> leases.update(
                                    address,
                                    lease -> holder.equals(lease.holder())
                                                    && contactWith(address, holder.session()) == contact
                                            ? transition.apply(lease)
                                            : lease)));
        }
    }

    /** Counts a second, and returns the change that is due, or null. */
    private @Nullable UnaryOperator<Lease> transition(
            Lease.Holder holder, Contact contact, Counters counted, boolean hasWitness) {
        if (contact == Contact.CONNECTED || contact == Contact.UNKNOWN) {
            counted.absentSeconds = 0;
            counted.takeoverSeconds = TAKEOVER_SECONDS;
            return contact == Contact.CONNECTED && holder.isOverdue()
                    ? lease -> lease.withHolder(holder.withOverdue(false))
                    : null;
        }
        int seconds = Math.min(++counted.absentSeconds, servingSeconds.get());
        if (seconds >= (contact == Contact.UNBOUND ? TAKEOVER_SECONDS : EXPIRY_SECONDS)) {
            return lease -> lease.vacated(Lease.Cause.UNREACHABLE, timers.now(), "");
        }
        // The saved second makes up for the pause between the logins of a standby's program.
        int takeoverSeconds = counted.takeoverSeconds - (contact == Contact.DETACHED ? 1 : 0);
        boolean isRecovering = servingSeconds.get() < RECOVERY_SECONDS;
        if (isRecovering || seconds < takeoverSeconds - (hasWitness ? POOL_SAVED_SECONDS : 0)) {
            return null;
        }
        if (hasWitness) {
            return lease -> lease.vacated(Lease.Cause.UNREACHABLE, timers.now(), "");
        }
        return holder.isOverdue() ? null : lease -> lease.withHolder(holder.withOverdue(true));
    }

    /** Records that an address has a standby, so that its loss raises an alarm. */
    private void checkPairing(String address, Lease lease, Counters counted) {
        Lease.Holder holder = lease.holder();
        boolean isNewPair = holder != null
                && lease.pairing().standbySeen() == null
                && !lease.standbyInstances().isEmpty()
                && contactWith(address, holder.session()) == Contact.CONNECTED;
        counted.pairedSeconds = isNewPair ? counted.pairedSeconds + 1 : 0;
        if (counted.pairedSeconds >= PAIRING_SECONDS) {
            submit(counted, () -> leases.update(address, this::withStandbySeenNow));
        }
    }

    private Lease withStandbySeenNow(Lease lease) {
        return lease.withPairing(lease.pairing().withStandbySeen(timers.now()));
    }

    private Lease without(List<Lease.Standby> gone, Lease lease) {
        Lease rest = lease.withoutStandbys(gone::contains);
        return rest.equals(lease) || lease.pairing().standbySeen() == null ? rest : withStandbySeenNow(rest);
    }

    /** Removes the standbys that no longer ask this node, and those of nodes that are down. */
    private void checkStandbys(String address, Lease lease, Counters counted) {

        List<Lease.Standby> silent = lease.standbys().stream()
                .filter(each ->
                        each.node().equals(cluster.self()) ? !leases.isAsking(address, each) : !isUp(each.node()))
                .toList();
        counted.silentStandbys.keySet().retainAll(silent);
        List<Lease.Standby> gone = new ArrayList<>();
        for (Lease.Standby standby : silent) {
            if (counted.silentStandbys.merge(standby, 1, Integer::sum) >= STANDBY_SECONDS) {
                gone.add(standby);
            }
        }
        if (!gone.isEmpty()) {
            submit(counted, () -> leases.update(address, now -> without(gone, now)));
        }
    }

    private boolean isUp(NodeId node) {
        return cluster.members().isServerUp(node);
    }

    private static void submit(Counters counted, Supplier<CompletionStage<?>> commit) {
        if (counted.commit.isDone()) {
            counted.commit = commit.get().toCompletableFuture();
        }
    }

    @Override
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
    }
}
