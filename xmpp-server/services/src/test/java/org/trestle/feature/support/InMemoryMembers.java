package org.trestle.feature.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.Timer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterListener;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.NodeRpc;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.SiteRecovery;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TestStatus;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.store.ShiftedTimers;

/** Members of one cluster in this process, with shared tables, direct RPCs and a clock that the test advances. */
public final class InMemoryMembers implements Timers {
    public final LocalTables tables = new LocalTables(TestCapabilities.TABLES);

    private final List<Member> members = new CopyOnWriteArrayList<>();
    private final Set<Runnable> scheduled = ConcurrentHashMap.newKeySet();
    private final AtomicLong nanos = new AtomicLong();

    /** The members from before a takeover that have not rejoined. */
    public volatile List<SiteRecovery.FormerMember> former = List.of();

    /** One member. The first member that is up leads. */
    public final class Member implements Cluster, NodeRpc {
        public final ShiftedTimers clock = new ShiftedTimers(InMemoryMembers.this);
        public volatile boolean up = true;
        public volatile boolean diskStalled;
        public volatile boolean epochEnded;
        public final List<ClusterListener> listeners = new CopyOnWriteArrayList<>();

        /** Whether requests to this member are dropped, so that they neither succeed nor fail. */
        public volatile boolean silent;

        /** The number of requests for files that other members have sent to this one. */
        public final AtomicLong requests = new AtomicLong();

        /** Whether the member seems out of service to the maintenance of its uploads, which then repairs nothing. */
        public volatile boolean suspendsRepairs;

        private final NodeId id = new NodeId("%016x".formatted(members.size() + 1));
        private final Map<String, Function<byte[], CompletionStage<byte[]>>> handlers = new ConcurrentHashMap<>();

        @Override
        public NodeId self() {
            return id;
        }

        @Override
        public Tables tables() {
            return tables;
        }

        @Override
        public ClusterSessionDirectory directory() {
            throw new UnsupportedOperationException();
        }

        @Override
        public NodeBus bus() {
            throw new UnsupportedOperationException();
        }

        @Override
        public StateFingerprint fingerprint() {
            throw new UnsupportedOperationException();
        }

        @Override
        public ListenerRegistration onServing(Consumer<Boolean> listener) {
            listener.accept(up);
            return () -> {};
        }

        @Override
        public NodeRpc rpc() {
            return this;
        }

        @Override
        public List<SiteRecovery.FormerMember> formerMembers() {
            return former;
        }

        @Override
        public ListenerRegistration observe(ClusterListener listener) {
            listeners.add(listener);
            return () -> listeners.remove(listener);
        }

        @Override
        public boolean hasEpochEnded(NodeId member) {
            return members.stream().anyMatch(each -> each.self().equals(member) && each.epochEnded);
        }

        @Override
        public boolean serving() {
            return up && !(suspendsRepairs && Thread.currentThread().getName().startsWith("upload-maintenance"));
        }

        @Override
        public ClusterStatus status() {
            NodeAddress address = new NodeAddress("127.0.0.1", 1);
            List<ClusterStatus.Peer> peers = members.stream()
                    .map(each -> new ClusterStatus.Peer(
                            each.id,
                            each.id.value(),
                            address,
                            address,
                            true,
                            each.up,
                            Duration.ofMinutes(each.up || each.diskStalled ? 0 : 5),
                            each.diskStalled,
                            sites().placementOf(each.id),
                            null,
                            null,
                            null))
                    .toList();
            NodeId leader = peers.stream()
                    .filter(ClusterStatus.Peer::up)
                    .map(ClusterStatus.Peer::id)
                    .findFirst()
                    .orElse(null);
            return TestStatus.of(
                    id,
                    true,
                    id.equals(leader) ? NodeRole.LEADER : NodeRole.FOLLOWER,
                    1,
                    leader,
                    null,
                    null,
                    0,
                    peers,
                    null,
                    null);
        }

        @Override
        public CompletionStage<byte[]> call(NodeId node, String subject, byte[] request) {
            return members.stream()
                    .filter(each -> each.id.equals(node) && each.up && up)
                    .findFirst()
                    .map(each -> each.handle(subject, request))
                    .orElseGet(() -> CompletableFuture.failedFuture(new IOException("the node is unreachable")));
        }

        private CompletionStage<byte[]> handle(String subject, byte[] request) {
            requests.incrementAndGet();
            return silent
                    ? new CompletableFuture<>()
                    : Objects.requireNonNull(handlers.get(subject)).apply(request);
        }

        public void place(String site, boolean witness) {
            tables.commit(
                    Sites.record(Change.of(), id, new Placement(site, witness)).build());
        }

        @Override
        public void register(String subject, Function<byte[], CompletionStage<byte[]>> handler) {
            handlers.put(subject, handler);
        }
    }

    public Member add() {
        Member member = new Member();
        members.add(member);
        return member;
    }

    @Override
    public long nanos() {
        return nanos.get();
    }

    @Override
    public Instant now() {
        return Instant.parse("2026-01-01T00:00:00Z").plusNanos(nanos());
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        long due = nanos() + delay.toNanos();
        Runnable entry = new Runnable() {
            @Override
            public void run() {
                if (nanos() >= due && scheduled.remove(this)) {
                    task.run();
                }
            }
        };
        scheduled.add(entry);
        return () -> scheduled.remove(entry);
    }

    /** Advances the clock in one step, and runs the timers that are then due. */
    public void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
        List.copyOf(scheduled).forEach(Runnable::run);
    }

    /** Waits until a condition holds, and advances the clock by {@code step} between the checks. */
    public void await(String what, Duration step, Callable<Boolean> condition) throws Exception {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!condition.call()) {
            assertTrue(System.nanoTime() < end, "timed out waiting until " + what);
            advance(step);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
    }
}
