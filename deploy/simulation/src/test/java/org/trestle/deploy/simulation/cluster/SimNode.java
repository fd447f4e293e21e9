package org.trestle.deploy.simulation.cluster;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.base.time.SystemTimers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.clock.ClusterClock;
import org.trestle.cluster.clock.SavedTime;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.node.SimulatedMember;
import org.trestle.cluster.state.MemberRecord;
import org.trestle.cluster.state.MemberStatusListener;
import org.trestle.deploy.simulation.runtime.SimChannel;
import org.trestle.deploy.simulation.runtime.SimHost;
import org.trestle.deploy.simulation.runtime.SimLoop;
import org.trestle.deploy.simulation.runtime.SimSocket;
import org.trestle.deploy.simulation.runtime.SimTransport;
import org.trestle.deploy.simulation.runtime.World;
import org.trestle.feature.federation.Federation;
import org.trestle.feature.federation.FederationStatus;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.server.RedirectTargets;
import org.trestle.server.SimulatedServer;
import org.trestle.server.XmppServer;
import org.trestle.store.Store;
import org.trestle.store.replica.CommittedStoreWriteDispatcher;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.xmpp.endpoint.admission.OverloadReporter;

/** A node, which keeps its log when its process ends. */
public final class SimNode {
    /** The clocks of two nodes differ by up to twice this fraction. The lease's margin allows for a quarter. */
    private static final double MAX_CLOCK_DRIFT = 0.05;

    private static final CompletionStage<Void> DONE = CompletableFuture.completedStage(null);

    private final SimCluster cluster;
    private final World world;
    private final MemberRecord record;
    private final Placement placement;
    private final InetAddress address;
    private final List<SimSocket> sockets = new ArrayList<>();
    private int level;
    private boolean isLeader;
    private boolean stopping;
    private boolean poweredOff;
    private Duration clockJump = Duration.ZERO;
    private @Nullable SavedTime savedTime;
    private ClusterClock timers;
    private SimHost host;
    private SimTransport transport;
    private NodeLog log;
    private MeterRegistry registry;
    private SimulatedMember member;
    private StandbyObserver standby;
    private Accounts accounts;
    private CallBridges callBridges;
    private @Nullable SimulatedServer server;

    SimNode(SimCluster cluster, String name, int number, Placement placement) {
        this.placement = placement;
        this.cluster = cluster;
        this.world = cluster.world;
        NodeAddress port = new NodeAddress("192.0.2." + number, 5290);
        record = new MemberRecord(new NodeId(HexFormat.of().toHexDigits((long) number)), name, port, port);
        address = io.netty.util.NetUtil.createInetAddressFromIpAddressString(port.host());
    }

    /** Sets the feature level of the node's next process. Zero stands for this release. */
    public void level(int next) {
        level = next;
    }

    public void restart() {
        start(ReplicatedLogFactory.Start.RESUME);
    }

    void start(ReplicatedLogFactory.Start mode) {
        double drift = world.chance(50) ? 0 : world.random().nextDouble(-MAX_CLOCK_DRIFT, MAX_CLOCK_DRIFT);
        host = new SimHost(world, record.name(), 1 + drift);
        host.stepWallClock(clockJump);
        transport = cluster.fabric.open(id(), host);
        log = cluster.newLog(this);
        server = null;
        stopping = false;
        poweredOff = false;
        registry = new SimpleMeterRegistry();
        registry.config()
                .meterFilter(MeterFilter.denyUnless(id -> id.getName().equals(ResourceBudget.USED_METER)
                        || id.getName().equals(OverloadReporter.OVERLOADED_METER)));
        SimLoop loop = host.loops().get(0);
        host.control().runNow(() -> {
            timers = new ClusterClock(new SystemTimers(loop), savedTime);
            CommittedStoreWriteDispatcher records = new CommittedStoreWriteDispatcher(null);
            member = new SimulatedMember(
                    new SimulatedMember.Environment(
                            record,
                            transport,
                            loop,
                            host.control(),
                            host.worker(),
                            timers,
                            registry,
                            level,
                            placement,
                            host.watchedThreads()),
                    log,
                    mode,
                    records);
            member.state().onNodes(new MemberStatusListener() {
                @Override
                public void lost(MemberRecord lost, long index) {
                    cluster.lost(lost.id(), index);
                }
            });
            DirectoryObserver.install(cluster, member);
            // What a fenced node receives is lost too, so the end of the fencing is recorded as well.
            member.onServing(serving -> cluster.failed(this));
            traceLeadership();
            if (placement.witness()) {
                return;
            }
            standby = new StandbyObserver(world, member);
            Store store = cluster.archives.open(new ReplicatedStore(records, member, timers, registry));
            accounts = new ReplicatedAccountStore(
                    member.tables(),
                    new KeyDerivation(new SecureRandom(), 1, 100),
                    timers::now,
                    ServedDomains.ANY,
                    new DeletedAccountTombstones(member.tables()));
            callBridges = new ReplicatedCallBridgeStore(member.tables(), new SecureRandom());
            // A restarted node replays its log while its XMPP server starts.
            timers.after(
                    world.between(0, mode == ReplicatedLogFactory.Start.RESUME ? 150 : 0),
                    () -> server = new SimulatedServer(
                            cluster.domain(),
                            member,
                            store,
                            accounts,
                            callBridges,
                            cluster.remote(),
                            host.group(),
                            timers,
                            registry));
        });
    }

    private void traceLeadership() {
        isLeader = false;
        member.log().onChange(status -> {
            if (status.leading() != isLeader) {
                isLeader = status.leading();
                world.trace(() -> this + (status.leading() ? " becomes" : " is no longer") + " the leader");
            }
        });
    }

    /** Opens a connection to one of the node's ports, and returns the end of the peer. */
    public SimSocket connect(BiConsumer<SimulatedServer, Channel> port) {
        SimSocket socket = SimSocket.connect(world);
        SimulatedServer listening = server;
        if (poweredOff) {
            socket.peer().vanish();
        } else if (listening == null || host.isDead() || stopping) {
            socket.peer().close();
        } else {
            own(socket.peer());
            SimChannel channel = new SimChannel(socket.peer());
            host.register(channel).addListener(registered -> port.accept(listening, channel));
        }
        return socket;
    }

    void own(SimSocket socket) {
        sockets.add(socket);
    }

    /** Ends the process. Its kernel sends the remaining output and closes the connections. */
    public void kill() {
        cluster.failed(this);
        saveTime();
        host.kill();
        log.abandon(false);
        transport.exit();
        sockets.forEach(SimSocket::close);
        sockets.clear();
    }

    /** Ends the process together with its kernel. Some output is lost, and the peers are not notified. */
    public void cutPower() {
        cluster.failed(this);
        poweredOff = true;
        saveTime();
        host.kill();
        log.abandon(true);
        transport.resetConnections();
        sockets.forEach(SimSocket::vanish);
        sockets.clear();
    }

    /** Stops the process gracefully, in the order of a real node, and then runs {@code then}. */
    public void stop(Runnable then) {
        XmppServer running = server == null ? null : server.server();
        SimLoop worker = host.worker();
        CompletableFuture.completedFuture(null)
                .thenComposeAsync(start -> running == null ? DONE : running.transferSessions(), worker)
                .thenComposeAsync(
                        done -> {
                            stopping = true;
                            return running == null ? DONE : running.closeWithNode();
                        },
                        worker)
                .thenComposeAsync(
                        done -> member.log().transferLeadership().exceptionally(failed -> null), host.control())
                .thenComposeAsync(done -> member.close(), worker)
                .whenComplete((done, failure) -> world.after(20, 50, () -> {
                    if (failure != null) {
                        world.fail("the shutdown of " + this, failure);
                    }
                    kill();
                    then.run();
                }));
    }

    private void saveTime() {
        if (!host.isDead()) {
            host.control().runNow(() -> savedTime = timers.saved());
        }
    }

    /** Moves the machine's wall clock. The error outlasts a restart. */
    public void jumpClock(Duration jump) {
        clockJump = clockJump.plus(jump);
        host.stepWallClock(jump);
    }

    /** Starts or cancels a drain. */
    public void drain(boolean on) {
        XmppServer running = server.server();
        host.worker().execute(() -> running.drainNode(on ? new OtherNodes() : null));
        host.control().execute(() -> member.log().avoidLeadership(on));
    }

    private static final class OtherNodes implements RedirectTargets {
        @Override
        public boolean hasNodes() {
            return true;
        }

        @Override
        public List<String> forClient(ConnectionPeer client) {
            return List.of("other.test:5222");
        }

        @Override
        public List<String> forComponent(ConnectionPeer component, boolean verifiesHost) {
            return List.of("other.test:5223");
        }
    }

    /** Returns whether the node accepts connections or, if it is a witness, has a quorum. */
    public boolean isReady() {
        return host != null
                && host.isRunning()
                && (placement.witness()
                        ? member.serving()
                        : server != null && server.server().isReady());
    }

    /** Returns whether the node's sessions have had their replicas on the same standby for at least this long. */
    public boolean hasStandbyFor(Duration time) {
        return standby.isRecordedFor(time.toMillis());
    }

    /** Returns whether a link of this node waits for an acknowledgement. Advances the time until the node has answered. */
    public boolean hasQueuedForOtherServer() {
        Federation federation = (Federation) server.server().federation();
        CompletableFuture<FederationStatus> status =
                CompletableFuture.completedFuture(null).thenComposeAsync(start -> federation.status(), host.worker());
        return !world.timers().advanceUntil(status::isDone, Duration.ofSeconds(1))
                || status.join().links().stream().anyMatch(link -> link.queuedStanzas() > 0);
    }

    /** Lets time pass for the node's record of presence alone, which costs far less than simulating an idle cluster. */
    public void agePresence(Duration time) {
        host.loops().get(0).execute(() -> server.tickPresence(time.toSeconds()));
    }

    public boolean reportsOverload() {
        return registry.get(OverloadReporter.OVERLOADED_METER).gauge().value() > 0;
    }

    /** Returns the use of each budget that is not empty. */
    public Map<String, Long> usedBudgets() {
        Map<String, Long> used = new TreeMap<>();
        host.worker().runNow(() -> {
            for (Gauge gauge : registry.find(ResourceBudget.USED_METER).gauges()) {
                if (gauge.value() != 0) {
                    used.put(gauge.getId().getTag(ResourceBudget.TAG), (long) gauge.value());
                }
            }
        });
        if (server.usedCommitWindow() != 0) {
            used.put("commit-window", server.usedCommitWindow());
        }
        return used;
    }

    public boolean hasValidLease() {
        boolean[] isValid = {false};
        host.control().runNow(() -> isValid[0] = !host.isDead() && member.hasValidLease());
        return isValid[0];
    }

    public boolean isLeader() {
        return isLeader;
    }

    public NodeId id() {
        return record.id();
    }

    public Placement placement() {
        return placement;
    }

    public InetAddress address() {
        return address;
    }

    public SimHost host() {
        return host;
    }

    public SimTransport transport() {
        return transport;
    }

    public NodeLog log() {
        return log;
    }

    /** Returns the cluster time, which a step of this node's wall clock does not change. */
    public ClusterClock clock() {
        return timers;
    }

    public SimulatedMember member() {
        return member;
    }

    Accounts accounts() {
        return accounts;
    }

    CallBridges callBridges() {
        return callBridges;
    }

    @Override
    public String toString() {
        return record.name();
    }
}
