package org.trestle.cluster.state;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.Tables;

/**
 * Chooses a node's standby, which takes over the node's sessions if it is lost. The standby is the member that
 * {@link StandbyRing} assigns among those that are up and accept session replicas. It is kept until {@link #rebalance} is called,
 * it no longer qualifies, or it is in this node's site and one in another site appears.
 *
 * <p>The choice is stored in a replicated table, so all nodes use
 * the same standby when the node's epoch ends.
 */
public final class StandbySelector implements StandbyAssignment {
    /** The key prefix of standby records. It is part of the released storage format and must not change. */
    private static final String PREFIX = "heir/";

    private static final Pattern NODE = Pattern.compile("[0-9a-f]{16}");
    private static final Pattern EPOCH = Pattern.compile("[0-9]{1,18}");

    private final ClusterState state;
    private final Tables tables;
    private final Supplier<NodeId> self;
    private final ChangeListenerList<Consumer<@Nullable Standby>> listeners = new ChangeListenerList<>();
    private final Object choosing = new Object();
    private @Nullable Standby standby;

    /** Completes when the commits that record a standby have ended, so that none overtakes an earlier one. */
    private CompletableFuture<Void> recorded = CompletableFuture.completedFuture(null);

    public StandbySelector(ClusterState state, Tables tables, Supplier<NodeId> self) {
        this.state = state;
        this.tables = tables;
        this.self = self;
        state.onNodes(new MemberStatusListener() {
            @Override
            public void up(MemberRecord member, long epoch) {
                choose();
            }

            @Override
            public void lost(MemberRecord member, long index) {
                choose();
            }

            @Override
            public void gone(NodeId node) {
                choose();
            }
        });
        state.watch(ReplicatedStateMemoryBudget.TABLE, (before, after) -> choose());
    }

    static String key(NodeId node) {
        return PREFIX + node;
    }

    static String acceptsReplicasKey(NodeId node) {
        return "willing/" + node;
    }

    /** Parses a standby row. Returns null if there is no standby. */
    static @Nullable Standby read(@Nullable Row row) {
        String[] fields =
                row == null ? new String[0] : new String(row.value(), StandardCharsets.US_ASCII).split(" ", -1);
        return fields.length == 2
                        && NODE.matcher(fields[0]).matches()
                        && EPOCH.matcher(fields[1]).matches()
                ? new Standby(new NodeId(fields[0]), Long.parseLong(fields[1]))
                : null;
    }

    private void choose() {
        synchronized (choosing) {
            select(next(standby));
        }
    }

    @Override
    public void rebalance() {
        synchronized (choosing) {
            // An unconfirmed standby could still be recorded after this node has stopped replicating to it.
            if (standby != null
                    && standby.equals(read(tables.get(ReplicatedStateMemoryBudget.TABLE, key(self.get()))))) {
                select(next(null));
            }
        }
    }

    private void select(@Nullable Standby next) {
        if (!Objects.equals(next, standby)) {
            standby = next;
            listeners.notifyEach(listener -> listener.accept(next));
        }
    }

    @Override
    public @Nullable NodeId preferredStandbyOf(NodeId node) {
        List<NodeId> nodes = state.members().stream()
                .map(MemberRecord::id)
                .filter(member -> member.equals(node) || acceptsReplicas(member))
                .sorted()
                .toList();
        return nodes.size() > 1 && nodes.contains(node) ? StandbyRing.standbyOf(node, nodes, this::shareSite) : null;
    }

    /** Returns whether the standby is in this node's site, although a member of another site accepts replicas. */
    private boolean isInWrongSite(Standby current) {
        return isNeighbor(current.node()) && candidates().anyMatch(other -> !isNeighbor(other.node()));
    }

    private @Nullable Standby next(@Nullable Standby current) {
        NodeId own = self.get();
        NodeEpochs epochs = state.epochs();
        if (!epochs.up(own)) {
            return null;
        }
        boolean qualifies = current != null
                && acceptsReplicas(current.node())
                && epochs.epoch(current.node()) == current.epoch()
                && !isInWrongSite(current);
        return qualifies ? current : candidates().findFirst().orElse(null);
    }

    /**
     * Returns the other members that accept replicas: the preferred standby, and then those of other sites. Otherwise they are in
     * the order of their IDs, starting after this node.
     */
    private Stream<Standby> candidates() {
        NodeId own = self.get();
        NodeId preferred = preferredStandbyOf(own);
        return state.members().stream()
                .map(MemberRecord::id)
                .filter(node -> !node.equals(own) && acceptsReplicas(node))
                .sorted(Comparator.comparing((NodeId node) -> !node.equals(preferred))
                        .thenComparing(this::isNeighbor)
                        .thenComparing(node -> node.compareTo(own) < 0)
                        .thenComparing(Comparator.naturalOrder()))
                .map(this::current);
    }

    /** Returns whether the member is in this node's site. */
    private boolean isNeighbor(NodeId member) {
        return shareSite(self.get(), member);
    }

    private boolean shareSite(NodeId one, NodeId other) {
        return Placement.isSameSite(
                state.placementOf(one).site(), state.placementOf(other).site());
    }

    @Override
    public List<Standby> majority() {
        synchronized (choosing) {
            Standby first = standby;
            return first == null
                    ? List.of()
                    : Stream.concat(
                                    Stream.of(first),
                                    candidates().filter(other -> !other.node().equals(first.node())))
                            .limit(Math.max(1, state.members().size() / 2))
                            .toList();
        }
    }

    /** Returns whether the node is up and has announced that it accepts replicas in its current epoch. */
    @Override
    public boolean acceptsReplicas(NodeId node) {
        SortedRows rows = state.tables().table(ReplicatedStateMemoryBudget.TABLE);
        return state.epochs().up(node)
                && !state.placementOf(node).witness()
                && current(node).equals(read(rows.get(acceptsReplicasKey(node))));
    }

    @Override
    public long epochOf(NodeId node) {
        NodeEpochs epochs = state.epochs();
        return epochs.up(node) ? epochs.epoch(node) : 0;
    }

    private Standby current(NodeId node) {
        return new Standby(node, state.epochs().epoch(node));
    }

    @Override
    public ListenerRegistration onStandbyChange(Consumer<@Nullable Standby> listener) {
        synchronized (choosing) {
            listener.accept(standby);
            return listeners.add(listener);
        }
    }

    @Override
    public @Nullable NodeId standbyOf(NodeId node) {
        Standby confirmed = read(tables.get(ReplicatedStateMemoryBudget.TABLE, key(node)));
        return confirmed == null ? null : confirmed.node();
    }

    @Override
    public CompletionStage<Void> confirmStandby(Standby known) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        CompletableFuture<Void> earlier;
        synchronized (choosing) {
            earlier = recorded;
            recorded = ended;
        }
        return earlier.thenCompose(now -> recordIfChosen(known)).whenComplete((done, failure) -> ended.complete(null));
    }

    private CompletionStage<Void> recordIfChosen(Standby known) {
        synchronized (choosing) {
            if (!known.equals(standby)) {
                return CompletableFuture.completedFuture(null); // The listener has been told of another choice.
            }
        }
        return commit(Change.of().put(ReplicatedStateMemoryBudget.TABLE, key(self.get()), row(known)));
    }

    @Override
    public CompletionStage<Void> setAcceptsReplicas(boolean now) {
        Standby own = current(self.get());
        if (now) {
            return commit(Change.of().put(ReplicatedStateMemoryBudget.TABLE, acceptsReplicasKey(own.node()), row(own)));
        }
        return withdraw(own);
    }

    /**
     * Deletes the rows that name this node as a standby. The versions protect the rows that other nodes write before the
     * change is applied: a node would not notice that the record of its next standby is gone.
     */
    private CompletionStage<Void> withdraw(Standby own) {
        Change.Builder change = Change.of().delete(ReplicatedStateMemoryBudget.TABLE, acceptsReplicasKey(own.node()));
        for (Row each : tables.rows(ReplicatedStateMemoryBudget.TABLE, PREFIX)) {
            if (own.equals(read(each))) {
                change.delete(ReplicatedStateMemoryBudget.TABLE, each.key(), each.version());
            }
        }
        return tables.commit(change.build())
                .thenCompose(outcome -> outcome.applied() ? CompletableFuture.completedFuture(null) : withdraw(own));
    }

    @Override
    public boolean isDispensable() {
        NodeId own = self.get();
        List<NodeId> candidates = state.members().stream()
                .map(MemberRecord::id)
                .filter(node -> !node.equals(own) && acceptsReplicas(node))
                .toList();
        if (candidates.isEmpty()) {
            return true;
        }
        return hasStandby(own, candidates)
                && (candidates.size() == 1 || candidates.stream().allMatch(node -> hasStandby(node, candidates)));
    }

    private boolean hasStandby(NodeId node, List<NodeId> among) {
        Standby standby =
                read(state.tables().table(ReplicatedStateMemoryBudget.TABLE).get(key(node)));
        return standby != null && among.contains(standby.node()) && standby.equals(current(standby.node()));
    }

    private static byte[] row(Standby standby) {
        return (standby.node() + " " + standby.epoch()).getBytes(StandardCharsets.US_ASCII);
    }

    private CompletionStage<Void> commit(Change.Builder change) {
        return tables.commit(change.build()).thenAccept(done -> {});
    }
}
