package org.trestle.cluster.state;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Heirs;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.api.Tables;

/**
 * Chooses a node's standby: the next member in ID order that is up and accepts replicas. The choice is kept as long as
 * that member qualifies. The state machine reads the rows written here when a node's epoch ends, so all nodes decide
 * alike. No standby is chosen while any member is below {@link Levels#HEIRS}.
 */
public final class StateHeirs implements Heirs {
    private static final String PREFIX = "heir/";

    private final ClusterState state;
    private final Tables tables;
    private final Supplier<NodeId> self;
    private final Listeners<Consumer<@Nullable Heir>> listeners = new Listeners<>();
    private final Object choosing = new Object();
    private @Nullable Heir heir;

    public StateHeirs(ClusterState state, Tables tables, Supplier<NodeId> self) {
        this.state = state;
        this.tables = tables;
        this.self = self;
        state.onNodes(new NodeListener() {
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
        state.watch(StateBudget.TABLE, (before, after) -> choose());
    }

    static String key(NodeId node) {
        return PREFIX + node;
    }

    static String willingKey(NodeId node) {
        return "willing/" + node;
    }

    /** Parses a standby row. Returns null if there is no standby. */
    static @Nullable Heir read(@Nullable Row row) {
        String[] words =
                row == null ? new String[0] : new String(row.value(), StandardCharsets.US_ASCII).split(" ", -1);
        return words.length == 2 && words[0].matches("[0-9a-f]{16}") && words[1].matches("[0-9]{1,18}")
                ? new Heir(new NodeId(words[0]), Long.parseLong(words[1]))
                : null;
    }

    private void choose() {
        synchronized (choosing) {
            Heir next = next();
            if (!Objects.equals(next, heir)) {
                heir = next;
                listeners.tell(listener -> listener.accept(next));
            }
        }
    }

    private @Nullable Heir next() {
        NodeId own = self.get();
        NodeEpochs epochs = state.epochs();
        if (state.level() < Levels.HEIRS || !epochs.up(own)) {
            return null;
        }
        Heir present = heir;
        if (present != null && isWilling(present.node()) && epochs.epoch(present.node()) == present.epoch()) {
            return present;
        }
        List<NodeId> others = new ArrayList<>();
        for (MemberRecord member : state.members()) {
            if (isWilling(member.id()) && !member.id().equals(own)) {
                others.add(member.id());
            }
        }
        others.sort(null);
        return others.stream()
                .filter(other -> other.compareTo(own) > 0)
                .findFirst()
                .or(() -> others.stream().findFirst())
                .map(this::present)
                .orElse(null);
    }

    /** Members of earlier releases do not announce that they accept replicas, and are assumed to. */
    private boolean isWilling(NodeId node) {
        SortedRows rows = state.tables().table(StateBudget.TABLE);
        return state.epochs().up(node)
                && (Levels.of(rows.get(Levels.key(node))) < Cluster.LASTING_HEIRS
                        || present(node).equals(read(rows.get(willingKey(node)))));
    }

    private Heir present(NodeId node) {
        return new Heir(node, state.epochs().epoch(node));
    }

    @Override
    public Subscription follow(Consumer<@Nullable Heir> listener) {
        synchronized (choosing) {
            listener.accept(heir);
            return listeners.add(listener);
        }
    }

    @Override
    public CompletionStage<Void> inherits(Heir known) {
        return commit(Change.of().put(StateBudget.TABLE, key(self.get()), row(known)));
    }

    @Override
    public CompletionStage<Void> willing(boolean now) {
        Heir own = present(self.get());
        if (now) {
            return commit(Change.of().put(StateBudget.TABLE, willingKey(own.node()), row(own)));
        }
        Change.Builder change = Change.of().delete(StateBudget.TABLE, willingKey(own.node()));
        for (Row each : tables.rows(StateBudget.TABLE, PREFIX)) {
            if (own.equals(read(each))) {
                change.delete(StateBudget.TABLE, each.key());
            }
        }
        return commit(change);
    }

    @Override
    public boolean isDispensable() {
        NodeId own = self.get();
        List<NodeId> candidates = state.members().stream()
                .map(MemberRecord::id)
                .filter(node -> !node.equals(own) && isWilling(node))
                .toList();
        if (state.level() < Levels.HEIRS || candidates.isEmpty()) {
            return true;
        }
        return hasStandby(own, candidates)
                && (candidates.size() == 1 || candidates.stream().allMatch(node -> hasStandby(node, candidates)));
    }

    private boolean hasStandby(NodeId node, List<NodeId> among) {
        Heir standby = read(state.tables().table(StateBudget.TABLE).get(key(node)));
        return standby != null && among.contains(standby.node()) && standby.equals(present(standby.node()));
    }

    private static byte[] row(Heir heir) {
        return (heir.node() + " " + heir.epoch()).getBytes(StandardCharsets.US_ASCII);
    }

    private CompletionStage<Void> commit(Change.Builder change) {
        return tables.commit(change.build()).thenAccept(done -> {});
    }
}
