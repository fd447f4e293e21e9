package org.trestle.edge;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.EdgePolicy;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.edge.protocol.EdgeStatusReport.RelayState;
import org.trestle.net.peer.AddressScope;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.RelayEventListener;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.Transport;

/**
 * Records when the edge's TURN relay last received traffic from outside clients and peers. The {@code doctor}
 * diagnostic command cannot inspect the outer firewall, so this traffic is its only evidence that the relay is
 * reachable. The traffic of probes is ignored, because a probe that fails also reaches some ports. Thread-safe.
 */
final class ExternalRelayTrafficTracker implements RelayEventListener {
    private final EdgeConfig config;
    private final Supplier<RelayAddressPlan> plan;
    private final Map<String, Latest> byLabel = new ConcurrentHashMap<>();

    private record Latest(InetAddress source, long count, long nanos) {}

    ExternalRelayTrafficTracker(EdgeConfig config, Supplier<RelayAddressPlan> plan) {
        this.config = config;
        this.plan = plan;
    }

    @Override
    public void opened(AllocationView allocation) {
        FiveTuple client = allocation.client();
        boolean twoInterfaces = !config.inner().isAnyLocalAddress()
                && !config.outer().isAnyLocalAddress()
                && !config.inner().equals(config.outer());
        boolean outside = twoInterfaces
                ? !client.server().ip().equals(config.inner())
                : mayBeOutside(client.client().ip());
        if (outside && !allocation.account().equals(EdgePolicy.PROBE_ACCOUNT)) {
            record(
                    client.transport() == Transport.UDP ? RelayState.UDP_CLIENTS : RelayState.TCP_CLIENTS,
                    client.client().ip());
        }
    }

    @Override
    public void receivedFromPeer(InetAddress peer, String account) {
        if (!account.equals(EdgePolicy.PROBE_ACCOUNT)
                && mayBeOutside(peer)
                && !peer.equals(plan.get().advertisedAddress())
                && !plan.get().listen().contains(peer)) {
            record(RelayState.PEERS, peer);
        }
    }

    /**
     * Returns whether the address may belong to a client or peer on the outer side of the edge. A public address always
     * qualifies. A private address qualifies only if the edge advertises a private address itself, because the outer
     * network is then private too.
     */
    private boolean mayBeOutside(InetAddress address) {
        return !AddressScope.isInternal(NetUtil.toAddressString(address))
                || AddressScope.isInternal(NetUtil.toAddressString(plan.get().advertisedAddress()));
    }

    private void record(String label, InetAddress source) {
        byLabel.compute(
                label, (key, before) -> new Latest(source, before == null ? 1 : before.count() + 1, System.nanoTime()));
    }

    @Override
    public void closed(AllocationView allocation, String why) {}

    @Override
    public void refused(FiveTuple client, @Nullable String username, RelayRefusal reason, String detail) {}

    List<Activity> latest() {
        List<Activity> all = new ArrayList<>();
        new TreeMap<>(byLabel)
                .forEach((label, latest) -> all.add(new Activity(
                        label,
                        NetUtil.toAddressString(latest.source()),
                        latest.count(),
                        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - latest.nanos()))));
        return all;
    }
}
