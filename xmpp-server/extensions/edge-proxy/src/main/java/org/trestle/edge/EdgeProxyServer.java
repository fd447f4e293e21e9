package org.trestle.edge;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.budget.NodeMemory;
import org.trestle.edge.forward.Forwarder;
import org.trestle.edge.forward.ForwarderSettings;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.TunnelIdentity;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.network.HostNetworkReader;
import org.trestle.runtime.pki.CertificateChain;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.TlsIdentityProvider;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.shell.ConsoleException;

/**
 * A running edge (DMZ proxy), which consists of the connection forwarder and the TURN relay. Its methods block, and
 * must be called by one thread at a time.
 */
public final class EdgeProxyServer implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(EdgeProxyServer.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_QUEUED_DECISIONS = 256;
    private static final int QUEUED_DATA_PERCENT = 25;

    /**
     * The heap allowed per connection when the connection limit is derived from the heap size. A forwarded client
     * actually uses about a quarter of this amount.
     */
    private static final int HEAP_BYTES_PER_CONNECTION = 16 * 1024;

    private final ExecutorService worker = BoundedExecutors.create("edge-enrollment", 1, MAX_QUEUED_DECISIONS);
    private final LogBuffer logBuffer = new LogBuffer();
    private final EnrollmentTokenAuthorizer gate;
    private final HostNetworkMonitor network;
    private volatile AdvertisedEdgeConfig profile;
    private final CertificateValidator validator;
    private final TlsIdentityProvider certificateSource;
    private final SniKeyManager keys;
    private final EdgeTurnRelay relay;
    private @Nullable Forwarder forwarder;

    private EdgeProxyServer(
            EdgeDataDirectory directory, AdvertisedEdgeConfig profile, TurnConfig turn, CertificateValidator validator)
            throws PkiException {
        this.gate = new EnrollmentTokenAuthorizer(directory, worker, Instant::now);
        this.profile = profile;
        this.validator = validator;
        ServerIdentity selfSigned = selfSigned(profile);
        this.certificateSource = new TlsIdentityProvider(new TlsIdentityProvider.Dependencies(
                "the relay's", "turn", null, turn.tls(), () -> selfSigned, validator, Instant::now));
        this.keys = new SniKeyManager(certificateSource.read(null));
        this.relay = new EdgeTurnRelay(keys);
        this.network = HostNetworkMonitor.start();
    }

    /**
     * Opens the tunnel port, to which the cluster's nodes connect, and the TURN relay's ports. On failure, nothing
     * stays open.
     */
    public static EdgeProxyServer start(EdgeConfig config, TurnConfig turn, CertificateValidator validator)
            throws ConsoleException, PkiException, IOException {
        EdgeDataDirectory directory = new EdgeDataDirectory(config.data());
        TunnelIdentity identity = directory.identity();
        boolean enrolled = directory.isEnrolled();
        HostNetwork host = HostNetworkReader.read();
        EdgeAddresses.requireOwn(config, host);
        RelayAddressTracker addresses = new RelayAddressTracker(InetAddress::getAllByName, System::nanoTime);
        RelayAddressPlanner.Request request = EdgeAddresses.relayRequest(config, turn, host);
        RelayAddressPlan plan = addresses.preview(request, host);
        List<PortCheck.Port> ports = EdgeAddresses.ports(config);
        Set<Integer> numbers = ports.stream().map(PortCheck.Port::number).collect(Collectors.toSet());
        if (turn.enabled()) {
            if (numbers.contains(plan.port()) || numbers.contains(plan.tlsPort())) {
                throw new ConsoleException(
                        "trestle.turn.port and trestle.turn.tls-port must differ from the ports below trestle.edge; "
                                + "the relay is also reachable on the port trestle.edge.https");
            }
            plan = addresses.plan(request, host, null);
        } else {
            plan = addresses.resolve(request, host);
        }
        PortCheck.check(ports);
        EdgeProxyServer edge = new EdgeProxyServer(directory, EdgeAddresses.profile(config, plan), turn, validator);
        try {
            edge.logBuffer.start();
            edge.checkCertificate();
            if (turn.enabled()) {
                await(edge.relay.start(config, plan, numbers));
            }
            edge.forwarder = await(Forwarder.start(edge.settings(config, identity), edge.gate, edge.relay));
            edge.network.onPoll(now -> edge.followAddresses(config, turn, addresses, now));
        } catch (ConsoleException | IOException failed) {
            edge.close();
            throw failed;
        }
        log.info(
                "READY edge with the public address {}; nodes connect to {} port {}{}",
                edge.profile.publicHost(),
                NetUtil.toAddressString(config.inner()),
                config.tunnelPort(),
                enrolled ? "" : "; it is not enrolled yet (\"trestle edge add\" on a node)");
        return edge;
    }

    /** Sets what the last reload has left undone, which the nodes' doctor shows. It is empty if nothing is. */
    public void reportReload(String warning) {
        if (forwarder != null) {
            forwarder.reportReload(warning);
        }
    }

    /** Moves the relay to the current addresses, and informs the nodes if clients must use another one. */
    private void followAddresses(EdgeConfig config, TurnConfig turn, RelayAddressTracker addresses, HostNetwork host) {
        RelayAddressPlanner.Request request = EdgeAddresses.relayRequest(config, turn, host);
        EmbeddedTurnRelay running = relay.running();
        try {
            if (running != null) {
                addresses.follow(running, request, host, UnaryOperator.identity());
            }
            AdvertisedEdgeConfig next =
                    EdgeAddresses.profile(config, running == null ? addresses.resolve(request, host) : running.plan());
            if (!next.equals(profile) && forwarder != null) {
                profile = next;
                log.info("the public address of this edge is now {}", next.publicHost());
                forwarder.announceProfile();
            }
        } catch (ConsoleException unusable) {
            log.debug("the edge keeps its public address: {}", unusable.getMessage());
        }
    }

    private ForwarderSettings settings(EdgeConfig config, TunnelIdentity identity) {
        return new ForwarderSettings(
                new InetSocketAddress(config.inner(), config.tunnelPort()),
                config.outer(),
                () -> profile,
                identity,
                new ProxyProtocol(
                        "trestle.edge.proxies",
                        peer -> config.proxies().stream().anyMatch(network -> network.contains(peer)),
                        peer -> false),
                (int) Math.min(config.maxConnections(), NodeMemory.heapPercent(100) / HEAP_BYTES_PER_CONNECTION),
                config.maxPendingPerAddress(),
                NodeMemory.directPercent(QUEUED_DATA_PERCENT),
                this::logLines);
    }

    private List<String> logLines() {
        return logBuffer.last(EdgeStatusReport.MAX_LOG_LINES).stream()
                .map(line -> EdgeTurnRelay.shortened(
                        line.at() + " " + line.level() + " " + line.source() + " " + line.message()))
                .toList();
    }

    private static ServerIdentity selfSigned(AdvertisedEdgeConfig profile) {
        String name = profile.turnName().isEmpty() ? profile.publicHost() : profile.turnName();
        Certificates.KeyAndCertificate made =
                Certificates.selfSigned(CertificateSubject.of(List.of(name)), Instant.now(), new SecureRandom());
        return new ServerIdentity(made.key(), List.of(made.certificate()), "self.key", "self.crt", null);
    }

    /**
     * Reloads the stored enrollment, so that the edge notices when {@code trestle edge init --reset} has revoked the
     * cluster's access. Call this periodically.
     */
    public void checkEnrollment() {
        gate.refresh();
    }

    /** Reloads the relay's certificate. If the files are unusable, the previous certificate stays in use. */
    public void reloadCertificate() {
        keys.replace(certificateSource.renew(null, keys.own(), null), Map.of());
        checkCertificate();
    }

    private void checkCertificate() {
        if (!profile.turnName().isEmpty()) {
            ServerIdentity own = keys.own();
            relay.certificateProblem(
                    CertificateChain.isRoot(own.certificate())
                            ? "it is self-signed"
                            : String.join("; ", validator.objections(own, profile.turnName(), Instant.now())));
        }
    }

    @Override
    public void close() throws ConsoleException {
        network.close();
        worker.shutdown();
        logBuffer.close();
        if (forwarder != null) {
            await(forwarder.close());
        }
        await(relay.stop());
    }

    private static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.local(
                stage, TIMEOUT, "the edge did not open or close its ports within " + TIMEOUT.toSeconds() + " s");
    }
}
