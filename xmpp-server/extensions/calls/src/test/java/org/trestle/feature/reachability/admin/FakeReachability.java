package org.trestle.feature.reachability.admin;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.trestle.base.address.TransportAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.calls.quality.CallQualityLog;
import org.trestle.feature.calls.quality.ParticipantQuality;
import org.trestle.feature.calls.quality.ParticipantReportCheck;
import org.trestle.feature.calls.quality.QualityReport;
import org.trestle.feature.reachability.EdgeProbeTargets;
import org.trestle.feature.reachability.ExternalTrafficTracker;
import org.trestle.feature.reachability.InternalNetworkRanges;
import org.trestle.feature.reachability.ReachabilityConfig;
import org.trestle.feature.reachability.ReachabilityReportStore;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.Transport;
import org.trestle.xmpp.stream.LoginListener;

/** The reachability checks of one node, with a clock and relays that the test controls. */
public final class FakeReachability {
    public static final Instant NOW = Instant.parse("2026-11-21T15:30:00Z");

    private static final ReachabilityConfig CONFIG =
            new ReachabilityConfig(InternalNetworkRanges.PRIVATE, Duration.ofHours(1));

    private final AtomicLong nanos = new AtomicLong();
    private final ExternalTrafficTracker traffic = new ExternalTrafficTracker(CONFIG, nanos::get);
    private final ReachabilityReportStore store;
    private final NodeId self;

    /** The reports of this node's participants. */
    public final CallQualityLog quality;

    public EdgeProbeTargets edges = new EdgeProbeTargets() {};

    /** The address that this node's relay advertises. */
    public String relayHost = "203.0.113.1";

    public FakeReachability(Cluster cluster, NodeConfig node, Supplier<List<String>> domains) {
        self = cluster.self();
        traffic.exclude(client -> client.equals(address(relayHost)));
        store = new ReachabilityReportStore(new ReachabilityReportStore.Dependencies(
                cluster,
                node,
                null,
                CONFIG,
                traffic,
                FakeReachability::certificate,
                this::relays,
                domains,
                List::of,
                nanos::get,
                this::now));
        quality = new CallQualityLog(cluster.rpc(), this::now);
    }

    private Instant now() {
        return NOW.plusNanos(nanos.get());
    }

    /** Records the report of a participant who is connected from this address. */
    public void participant(String source, String attributes) {
        quality.add(
                new ParticipantQuality.Participant("call", "space", NOW, "guest@" + source, "Guest", source),
                QualityReport.parse(Element.parse("<report xmlns='urn:test' call='call@cb1' " + attributes + "/>")));
    }

    /** Records the traffic of an outside probe that has reached the UDP port and a relay port. */
    public void probeTraffic(String source) {
        allocate(source, ExternalTrafficTracker.PROBE_ACCOUNT);
        traffic.receivedFromPeer(address(source), ExternalTrafficTracker.PROBE_ACCOUNT);
    }

    List<KnownRelay> relays() {
        return List.of(new KnownRelay(
                new AdvertisedRelayStatus(
                        self, relayHost, 3478, 0, 0, true, new TurnConfig.PortRange(24000, 29999), "", "", 0, "", ""),
                "xmpp1",
                true));
    }

    private static List<X509Certificate> certificate() {
        try (InputStream in =
                Objects.requireNonNull(FakeReachability.class.getResourceAsStream("/keys/inspected.crt"))) {
            return Certificates.read("inspected.crt", in.readAllBytes());
        } catch (IOException | PkiException unreadable) {
            throw new IllegalStateException(unreadable);
        }
    }

    public ReachabilityCommands subsystem() {
        return new ReachabilityCommands(
                store,
                new ReachabilityCommands.Dependencies(
                        lifetime -> null,
                        () -> false,
                        edges,
                        () -> ParticipantReportCheck.query(store.parts()),
                        new SecureRandom()));
    }

    /** Records a login, an allocation over UDP and a relayed packet, all from this address. */
    public void call(String source) {
        login(source);
        allocate(source);
        traffic.receivedFromPeer(address(source), "user");
    }

    public void login(String source) {
        traffic.observing(LoginListener.NONE).admitted(new InetSocketAddress(address(source), 4000), "a@b/c", true);
    }

    public void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    public void allocate(String source) {
        allocate(source, "user");
    }

    private void allocate(String source, String account) {
        traffic.opened(new AllocationView(
                1,
                udpFrom(source),
                account,
                account,
                "epoch 1",
                List.of(TransportAddress.of(address(relayHost), 24001)),
                0,
                600,
                List.of(),
                new AllocationView.Counts(0, 0, 0, 0, 0)));
    }

    static FiveTuple udpFrom(String source) {
        return new FiveTuple(
                TransportAddress.of(address(source), 4000),
                TransportAddress.of(address("10.61.7.1"), 3478),
                Transport.UDP);
    }

    static InetAddress address(String text) {
        return Objects.requireNonNull(NetUtil.createInetAddressFromIpAddressString(text));
    }
}
