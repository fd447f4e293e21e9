package org.trestle.feature.turn;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.ports.FloatingAddressStore;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.NatBypassRoutePlanner;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.relay.RelayCapacity;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.journal.RelayUsage;
import org.trestle.turn.net.NetCounters;
import org.trestle.turn.net.RelayServer;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbeResult;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.relay.Transport;

/**
 * The facade through which the rest of the node uses its TURN relay. It delegates starting, stopping and reconfiguring
 * to {@link RelayLifecycle}.
 */
public final class TurnService implements TurnAdminOperations {
    private static final Logger log = LoggerFactory.getLogger(TurnService.class);

    private final Dependencies dependencies;
    private final TurnConfig config;
    private final RelayEventLogger journal;
    private final TurnTlsIdentityProvider identity;
    private final RelayLauncher launcher;
    private final RelayLifecycle relay;
    private final RelayTlsHostnameFinder nameFinder;
    private final ListenerRegistration realms;
    private final ListenerRegistration credentialChanges;
    private volatile ListenerRegistration servingChanges = () -> {};

    /**
     * The dependencies of the service.
     *
     * @param config the relay's options
     * @param sshPort the node's SSH port, which the relay must not reach; 0 if there is none
     * @param fallback the node's identity, which TLS uses if the relay has none of its own
     */
    public record Dependencies(
            NodeConfig node,
            TurnConfig config,
            int sshPort,
            Cluster cluster,
            ReplicatedTurnCredentialStore tables,
            ClusterRelayRegistry relays,
            PkiDirectory files,
            Supplier<ServerIdentity> fallback,
            LocalNodeSettingsManager changes,
            RelayAddressTracker.Resolver names,
            HostNetworkMonitor network,
            Timers timers) {}

    public TurnService(Dependencies dependencies) {
        this.dependencies = dependencies;
        this.config = dependencies.config();
        this.journal = new RelayEventLogger(() -> dependencies.timers().now().toEpochMilli());
        LocalTurnSettings state = dependencies.changes().current().turn();
        this.identity = new TurnTlsIdentityProvider(dependencies, state);
        this.launcher = new RelayLauncher(dependencies, identity, journal);
        this.relay = new RelayLifecycle(dependencies, launcher, identity, this::realm, state);
        this.nameFinder = new RelayTlsHostnameFinder(
                identity::names, relay::plan, this::floatingAddresses, dependencies.names(), dependencies.timers());
        this.realms = dependencies.tables().watchRealm(() -> relay.later(relay::refresh));
        this.credentialChanges = dependencies.tables().onCredentialsChange(journal::onCredentialsChanged);
    }

    @Override
    public void begin() {
        relay.begin();
        dependencies.relays().begin(relay::relay, relay.draining()::isDraining, this::names, clusterAddresses());
        nameFinder.begin();
        dependencies.network().onPoll(network -> {
            relay.followAddresses(this::onRelayMoved);
            nameFinder.followFloatingAddresses();
        });
        // The node reports its readiness on the same thread, and therefore after the relay has started.
        servingChanges = dependencies.cluster().onServing(serves -> {
            if (serves) {
                dependencies.changes().submit(() -> {
                    if (relay.startIfAwaitingCluster()) {
                        onRelayMoved();
                    }
                });
            }
        });
    }

    private Set<String> floatingAddresses() {
        Set<String> all =
                new HashSet<>(new FloatingAddressStore(dependencies.cluster().tables()).all());
        all.addAll(dependencies.network().current().floating());
        return all;
    }

    private void onRelayMoved() {
        nameFinder.refresh();
        announce();
    }

    /** A configured name is resolved once, because the result must not block. */
    private Supplier<Set<InetAddress>> clusterAddresses() {
        AdvertisedAddress advertised = dependencies.node().node().address();
        Set<InetAddress> resolved = NatBypassRoutePlanner.resolve(advertised.host());
        return () -> {
            InetAddress address = advertised.choice().address();
            return address == null ? resolved : Set.of(address);
        };
    }

    private ClusterRelayRegistry.Names names() {
        String advertised = tlsName();
        return new ClusterRelayRegistry.Names(advertised.isEmpty() ? identity.name() : advertised, advertised);
    }

    /**
     * Returns the name advertised to TLS clients: the configured name, otherwise a name in the certificate that
     * resolves to this relay, otherwise an empty string.
     */
    private String tlsName() {
        String set =
                relay.state().name() == null ? config.name() : relay.state().name();
        return set == null || set.isEmpty() ? nameFinder.found() : set;
    }

    /** Returns the addresses of the running relay, or null. */
    public @Nullable RelayAddressPlan plan() {
        return relay.plan();
    }

    /** Returns why the running relay does not use all of its addresses. */
    public List<String> addressProblems() {
        return relay.relay() == null ? List.of() : launcher.addressProblems();
    }

    @Override
    public LocalTurnSettings state() {
        return dependencies.changes().current().turn();
    }

    @Override
    public void change(LocalTurnSettings wanted) throws ConsoleException {
        LocalTurnSettings after = wanted.withInterfaceNames();
        dependencies.changes().runAndWait(() -> {
            if (!after.equals(state())) {
                dependencies
                        .changes()
                        .saveAndApply(dependencies.changes().current().withTurn(after), () -> {
                            relay.change(after);
                            nameFinder.refresh();
                            announce();
                        });
            }
        });
    }

    /**
     * Announces this relay to the cluster, and waits a bounded time until the other nodes can read the announcement. If
     * that fails, the announcement is retried later.
     */
    private void announce() {
        try {
            RelayLauncher.await(dependencies.relays().changed());
        } catch (ConsoleException failure) {
            log.debug("announcing the relay to the cluster failed; will retry: {}", failure.getMessage());
        }
    }

    /** Applies a change of the node's certificates or the cluster's realm. */
    public void refresh() {
        relay.refresh();
        nameFinder.refresh();
    }

    /**
     * Reloads the relay's certificate if its files have been renewed. Must be serialized with all other changes to the
     * node's local settings.
     */
    public void renew() {
        LocalNodeSettings.Certificate newer = identity.installRenewed(state());
        dependencies.changes().runMonitored("relay-certificate-renewal", () -> {
            if (newer != null) {
                LocalTurnSettings after = state().withCertificate(newer);
                dependencies
                        .changes()
                        .saveAndApply(dependencies.changes().current().withTurn(after), () -> relay.change(after));
            }
        });
    }

    @Override
    public void close() throws ConsoleException {
        relay.finish();
        realms.close();
        credentialChanges.close();
        servingChanges.close();
        nameFinder.close();
        relay.shutdownExecutor();
        dependencies.relays().close();
        relay.close();
        dependencies.tables().close();
    }

    @Override
    public boolean enabled() {
        return relay.enabled();
    }

    @Override
    public void drain(Duration deadline) throws ConsoleException {
        relay.drain(deadline);
        announce();
    }

    @Override
    public void setRedirecting(boolean on) {
        relay.draining().setRedirecting(on);
        announce();
    }

    @Override
    public List<AllocationView> allocations() throws ConsoleException {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? List.of() : RelayLauncher.await(running.allocations());
    }

    @Override
    public List<Instant> allocationStartTimes() throws ConsoleException {
        return allocations().stream()
                .map(view -> Instant.ofEpochMilli(view.openedAtMillis()))
                .sorted()
                .toList();
    }

    @Override
    public void resume() throws ConsoleException {
        relay.resume();
        announce();
    }

    @Override
    public void restart() throws ConsoleException {
        relay.restart();
        announce();
    }

    @Override
    public ReplicatedTurnCredentialStore shared() {
        return dependencies.tables();
    }

    @Override
    public String realm() {
        String shared = dependencies.tables().realm();
        if (shared != null) {
            return shared;
        }
        return config.realmOrDefault();
    }

    @Override
    public RelayEventLogger journal() {
        return journal;
    }

    @Override
    public int endedByMoves() {
        return relay.ended();
    }

    @Override
    public RelayUsage usage() throws ConsoleException {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? RelayUsage.NONE : RelayLauncher.await(running.usage());
    }

    @Override
    public List<ClusterRelayRegistry.KnownRelay> relays() {
        return dependencies.relays().all();
    }

    @Override
    public List<ClusterRelayProber.ProbeReport> probe(String from, String to, List<Protocol> transports)
            throws ConsoleException {
        if (!dependencies.cluster().hasServed()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "this node cannot issue credentials until it has a quorum; run \"xmpp cluster status\"");
        }
        RelayAddressPlan running = plan();
        if (running != null) {
            // The probe would succeed, because it bypasses the public address.
            RelayAddressPlanner.checkPublicAddress(
                    running, dependencies.network().current());
        }
        return new ClusterRelayProber(
                        dependencies.relays(), dependencies.tables(), dependencies.timers()::now, new SecureRandom())
                .run(from, to, transports);
    }

    @Override
    public Instant now() {
        return dependencies.timers().now();
    }

    @Override
    public RelayStatus status() {
        EmbeddedTurnRelay running = relay.relay();
        RelayAddressPlan plan = running == null ? planOrNull() : running.plan();
        InetAddress relayed = plan == null ? null : plan.relayIpv4() == null ? plan.relayIpv6() : plan.relayIpv4();
        InetAddress outer = plan == null ? null : plan.publicAddress();
        ServerIdentity shown = identity.now();
        return new RelayStatus(
                running != null,
                statusMessage(running),
                plan == null ? List.of() : plan.listenSpecs(),
                relayed == null ? null : relayed.getHostAddress(),
                outer == null ? null : outer.getHostAddress(),
                config.port(),
                plan == null ? config.tlsPort() : plan.tlsPort(),
                plan == null ? 0 : plan.sharedPort(),
                config.relayPorts().first() + "-" + config.relayPorts().last(),
                tlsName(),
                shown.covers(tlsName()),
                shown.keyFile(),
                shown.certificateFile(),
                shown.bundleFile(),
                running == null ? 0 : running.quotas().total(),
                running == null ? null : relay.draining().deadline());
    }

    /** Returns why the relay is not running although it is enabled, or null if it is running, disabled or starting. */
    public @Nullable String startFailure() {
        return relay.enabled() && relay.relay() == null && !isStarting() ? statusMessage(null) : null;
    }

    @Override
    public boolean isStarting() {
        return relay.isStarting();
    }

    @Override
    public List<ServiceState> services() {
        if (!enabled()) {
            return List.of();
        }
        boolean running = relay.relay() != null;
        List<ServiceState> states = new ArrayList<>();
        states.add(new ServiceState("TURN relay", running ? null : statusMessage(null)));
        if (running) {
            states.add(ServiceState.of("TURN addresses", addressProblems()));
            states.add(ServiceState.of(
                    "TURN certificate",
                    certificateProblems().stream()
                            .filter(problem -> problem.kind() == CertificateProblem.Kind.NAME_MISSING)
                            .map(CertificateProblem::message)
                            .toList()));
            if (!relay.draining().isDraining()) {
                states.add(ServiceState.probe("TURN forwarding", this::forwardingFailure));
            }
        }
        return states;
    }

    private @Nullable String forwardingFailure() throws ConsoleException {
        String self = dependencies.cluster().self().value();
        RelayProbeResult result =
                probe(self, self, List.of(Protocol.UDP)).get(0).verdict();
        return result.outcome() == RelayProbeResult.Outcome.RELAYED ? null : result.message();
    }

    private @Nullable RelayAddressPlan planOrNull() {
        try {
            return launcher.preview(relay.state());
        } catch (ConsoleException unusable) {
            return null;
        }
    }

    private String statusMessage(@Nullable EmbeddedTurnRelay running) {
        if (running != null) {
            return relay.draining().isDraining()
                    ? "TURN server running, but it takes no new allocations: "
                            + running.quotas().total() + " remain"
                    : "TURN server running";
        }
        if (!relay.enabled()) {
            return "TURN server not running (disabled; \"turn enable\" starts it)";
        }
        if (isStarting()) {
            return "TURN server starting" + (relay.awaitsCluster() ? ": it waits until this node has a quorum" : "");
        }
        String reason = relay.failure();
        return "TURN server not running" + (reason == null ? "; \"turn enable\" starts it" : ": " + reason);
    }

    /** Takes over a connection that a shared port has accepted. Returns null if the relay is not running. */
    public @Nullable CompletionStage<Void> adopt(Channel channel, RelayServer.AdoptedConnection info) {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? null : running.adopt(channel, info);
    }

    /** Returns the problems with the relay's certificate. Thread-safe. */
    public List<CertificateProblem> certificateProblems() {
        List<CertificateProblem> nameFinder = new ArrayList<>(identity.problems());
        String advertised = tlsName();
        if (relay.relay() != null && !advertised.isEmpty() && !identity.now().covers(advertised)) {
            nameFinder.add(new CertificateProblem(
                    CertificateProblem.Kind.NAME_MISSING,
                    advertised,
                    TlsHostnameAdvisor.uncovered(identity.now().certificateFile(), advertised),
                    "\"turn certs <key> <crt>\" installs another one"));
        }
        return nameFinder;
    }

    /** Returns the identity that the relay presents to TLS clients. */
    public TurnTlsIdentityProvider identity() {
        return identity;
    }

    /** Returns the address advertised to the relay's clients, or null if the relay is not running. */
    public @Nullable InetAddress advertisedAddress() {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? null : running.plan().advertisedAddress();
    }

    /** Returns the relay counters for metrics, or an empty list if the relay is not running. */
    List<RelayCounters> counters() {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? List.of() : running.counters();
    }

    /** Returns the socket counters for metrics, or an empty list if the relay is not running. */
    List<NetCounters> netCounters() {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? List.of() : running.netCounters();
    }

    /** Returns the current number of allocations whose clients use this transport, for metrics. */
    long allocations(Transport transport) {
        return counters().stream().mapToLong(loop -> loop.get(transport)).sum();
    }

    /** Returns the number of client connections over TCP, TLS and DTLS, for metrics. */
    int connections() {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? 0 : running.connections();
    }

    @Override
    public @Nullable RelayCapacity capacity() {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? null : running.capacity();
    }

    int openFiles() {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? 0 : running.openFiles();
    }

    long bufferedBytes() {
        EmbeddedTurnRelay running = relay.relay();
        return running == null ? 0 : running.bufferedBytes();
    }

    TurnConfig config() {
        return config;
    }
}
