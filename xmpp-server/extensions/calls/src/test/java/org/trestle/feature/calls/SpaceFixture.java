package org.trestle.feature.calls;

import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.admin.capability.Capability;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalDirectory;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.cluster.sim.TestTables;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.feature.calls.live.AvailableCallBridge;
import org.trestle.feature.calls.live.CallAdmission;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.groups.GroupsCapability;

/** The stores for spaces on a cluster that has only tables and a directory, both in memory. */
public final class SpaceFixture implements Cluster {
    private final Tables tables = new LocalTables(
            TestTables.addTo(Capability.catalogOf(List.of(CallsCapability.DECLARATION, GroupsCapability.DECLARATION))));
    private final ClusterSessionDirectory directory = new LocalDirectory();
    private final SecureRandom random = new SecureRandom();

    public volatile Instant now = Instant.parse("2026-11-21T15:30:00Z");
    public volatile List<ClusterStatus.Peer> peers = List.of();
    public final CallBridges callBridges = new ReplicatedCallBridgeStore(tables, random);
    public final MeetingSpaceStore spaces = new MeetingSpaceStore(tables, random);
    public final GuestPolicyStore policy = new GuestPolicyStore(tables);
    public final LiveCallStore calls = new LiveCallStore(this, () -> now, random);
    public final CallAdmission admission = new CallAdmission(this, callBridges, () -> now, random);

    public static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    public MeetingSpace add(Map<MeetingSpaceField, String> values) {
        return await(spaces.add(values, MeetingSpaceStore.Generate.NOTHING));
    }

    /** Adds a call bridge, connects it and registers it as a host for six participants. */
    public void connectHost(String name) {
        connectHost(name, "", self());
    }

    /** @param node the node that has received the bridge's latest heartbeat */
    public AvailableCallBridge connectHost(String name, String site, NodeId node) {
        String domain = name + ".example.com";
        await(callBridges.add(name));
        await(directory.attach(domain, domain));
        AvailableCallBridge host = BridgeReports.host(domain, "instance", node.value(), "mesh", 6, site);
        await(calls.hosts().register(host));
        return host;
    }

    @Override
    public NodeId self() {
        return new NodeId("0000000000000001");
    }

    @Override
    public Tables tables() {
        return tables;
    }

    @Override
    public ClusterSessionDirectory directory() {
        return directory;
    }

    @Override
    public NodeBus bus() {
        throw new UnsupportedOperationException();
    }

    @Override
    public NodeRpc rpc() {
        throw new UnsupportedOperationException();
    }

    @Override
    public ClusterStatus status() {
        return TestStatus.of(self(), true, NodeRole.LEADER, 1, self(), null, null, 0, peers, null, null);
    }

    @Override
    public StateFingerprint fingerprint() {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean serving() {
        return true;
    }

    @Override
    public ListenerRegistration onServing(Consumer<Boolean> listener) {
        listener.accept(true);
        return () -> {};
    }
}
