package org.trestle.cluster.state;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.crypto.Digests;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterRow;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Sites;
import org.trestle.cluster.api.StandbyAssignment.Standby;
import org.trestle.cluster.api.StateFingerprint;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.cluster.log.LaterReleaseException;
import org.trestle.cluster.log.StateMachine;

/**
 * The replicated state machine and the views that a node reads. Only the log modifies it, one entry at a time. Any
 * thread may read it and sees each entry's effect on a table, an account or a component atomically. Listeners are
 * notified on the apply thread, in log order, after all views have been updated.
 */
public final class ClusterState implements StateMachine {
    private static final Logger log = LoggerFactory.getLogger(ClusterState.class);

    private final Object applying = new Object();
    private final ReplicatedStateMemoryBudget budget = new ReplicatedStateMemoryBudget();
    private final CommitLatency commitLatency = new CommitLatency();
    private final ReplicatedTableState tables = new ReplicatedTableState(budget);
    private final SessionDirectoryState sessions = new SessionDirectoryState(budget);
    private final MemberEpochState nodes = new MemberEpochState();
    private final ChangeListenerList<Runnable> settled = new ChangeListenerList<>();
    private final StoreWriteSequencer records = new StoreWriteSequencer(tables);
    private final FeatureLevel.Cache levels = new FeatureLevel.Cache();
    private final long heap;
    private volatile long appliedIndex;
    private volatile long visibleIndex;

    /** @param heap the maximum heap of this process in bytes, used to reject an oversized state with a clear message */
    public ClusterState(long heap) {
        this.heap = heap;
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        synchronized (applying) {
            visibleIndex = index;
            StateMachineResult reply;
            try {
                reply = run(index, CommandCodec.decode(command));
            } catch (IOException malformed) {
                log.warn("index={} command rejected: {}", index, malformed.getMessage());
                reply = new StateMachineResult(
                        StateMachineResult.Status.REJECTED, index, "malformed command: " + malformed.getMessage());
            }
            storeReachedLevel(index);
            appliedIndex = index;
            return reply.encode();
        }
    }

    private void storeReachedLevel(long index) {
        FeatureLevel.Levels now = levels();
        Change reached = now.unstored();
        if (reached != null) {
            requireKnown(now.effective());
            tables.apply(index, reached);
        }
    }

    private static void requireKnown(int level) {
        if (level > FeatureLevel.CURRENT) {
            throw new LaterReleaseException("feature level " + level);
        }
    }

    @Override
    public void batchApplied() {
        settled.notifyEach(Runnable::run);
    }

    private StateMachineResult run(long index, Command command) {
        return switch (command) {
            case Command.Write write -> {
                StateMachineResult reply = tables.apply(index, write.change());
                if (ReplicatedStateMemoryBudget.writesMemberRows(write.change())) {
                    limit();
                }
                yield reply;
            }
            case Command.WriteInEpoch write ->
                isFromOwner(write) ? run(index, new Command.Write(write.change())) : deposed(index);
            case Command.WriteRecords write -> {
                if (write.write() instanceof Command.WriteInEpoch inEpoch && !isFromOwner(inEpoch)) {
                    yield deposed(index);
                }
                StateMachineResult reply = records.apply(index, write);
                if (ReplicatedStateMemoryBudget.writesMemberRows(write.change())) {
                    limit();
                }
                yield reply;
            }
            case Command.WriteStaged staged -> {
                StateMachineResult reply = StagedTableChangeApplier.apply(index, staged, tables);
                budget.level(level());
                yield reply;
            }
            case Command.WriteStagedInEpoch write ->
                nodes.current(write.node(), write.epoch()) ? run(index, write.staged()) : deposed(index);
            case Command.Bind bind ->
                nodes.current(bind.node(), bind.epoch()) ? sessions.bind(index, bind) : deposed(index);
            case Command.BindFree free -> {
                Command.Bind bind = free.bind();
                yield nodes.current(bind.node(), bind.epoch()) ? sessions.bindFree(index, free) : deposed(index);
            }
            case Command.Update update ->
                nodes.current(update.node(), update.epoch()) ? sessions.update(index, update) : deposed(index);
            case Command.Move move ->
                nodes.current(move.node(), move.epoch()) ? sessions.move(index, move) : deposed(index);
            case Command.MoveFrom from -> {
                Command.Move move = from.move();
                yield nodes.current(move.node(), move.epoch()) ? sessions.moveFrom(index, from) : deposed(index);
            }
            case Command.Unbind unbind -> sessions.unbind(index, unbind);
            case Command.Attach attach ->
                nodes.current(attach.node(), attach.epoch()) ? sessions.attach(index, attach) : deposed(index);
            case Command.Detach detach -> sessions.detach(index, detach);
            case Command.NodeUp up -> node(up.member().id(), nodes.up(index, up.member()), true);
            case Command.NodeRecovered recovered -> {
                NodeId id = recovered.member().id();
                yield node(id, nodes.up(index, recovered.member()), id, true);
            }
            case Command.NodeLost lost -> node(lost.node(), nodes.lost(index, lost.node(), lost.epoch()), false);
            case Command.NodeGone gone -> node(gone.node(), nodes.gone(index, gone.node()), false);
        };
    }

    /**
     * A node's commands keep their order in the log, and it submits none for a session that it has handed over. The session's node
     * therefore identifies its owner, even if the session leaves and returns. The last writes of an ended session still count.
     */
    private boolean isFromOwner(Command.WriteInEpoch write) {
        Command.SessionName session = write.session();
        return nodes.current(write.node(), write.epoch())
                && (session == null
                        || !Binding.hasLeft(sessions.bindings(session.account()), session.id(), write.node()));
    }

    private static StateMachineResult deposed(long index) {
        return StateMachineResult.of(StateMachineResult.Status.DEPOSED, index);
    }

    /**
     * Applies the outcome of a command that declares a node up, lost or removed. {@code startsNewEpoch} is true if the
     * command starts the node's next epoch.
     */
    private StateMachineResult node(NodeId node, MemberEpochState.Outcome outcome, boolean startsNewEpoch) {
        return node(node, outcome, standbyOf(node), startsNewEpoch);
    }

    /**
     * Applies the outcome of a command that declares {@code node} up, lost or removed. If the command ends the node's
     * epoch, the node's sessions are assigned to {@code holder} and await resumption there. If {@code holder} is null,
     * the sessions end instead.
     */
    private StateMachineResult node(
            NodeId node, MemberEpochState.Outcome outcome, @Nullable NodeId holder, boolean startsNewEpoch) {
        Runnable ended = outcome.ends() ? sessions.end(node, holder, startsNewEpoch, level()) : () -> {};
        outcome.begins().run();
        ended.run();
        limit();
        outcome.notification().run();
        return outcome.reply();
    }

    /**
     * Returns the standby that takes over the sessions of a node whose epoch has ended, or null if the sessions end.
     */
    private @Nullable NodeId standbyOf(NodeId node) {
        Standby standbyOf = StandbySelector.read(
                tables.table(ReplicatedStateMemoryBudget.TABLE).get(StandbySelector.key(node)));
        return standbyOf != null
                        && level() >= FeatureLevel.STANDBY
                        && !standbyOf.node().equals(node)
                        && (level() >= Cluster.LEVEL_DURABLE_STANDBY
                                ? nodes.notLostSince(standbyOf.node(), standbyOf.epoch())
                                : nodes.current(standbyOf.node(), standbyOf.epoch()))
                ? standbyOf.node()
                : null;
    }

    private void limit() {
        budget.limit(nodes.members(), tables.table(ReplicatedStateMemoryBudget.TABLE));
        budget.level(level());
    }

    /**
     * Sets the receiver of the records (bulk data that is stored outside the replicated state) in committed changes.
     * Call before the log is opened.
     */
    public void recordSink(CommittedStoreWriteSink sink) {
        records.sink(sink);
    }

    /**
     * Returns the starting position of a new record sequence with the ID {@code history}, which this node will use if
     * it leaves its cluster. Records are bulk data that is stored outside the replicated state. Returns null if no
     * record has been committed yet. May block.
     */
    public @Nullable LatestStoreWritePosition forkRecords(long history) throws IOException {
        LatestStoreWritePosition current;
        synchronized (applying) {
            current = LatestStoreWritePosition.of(
                    tables.table(LatestStoreWritePosition.TABLE).get(LatestStoreWritePosition.KEY));
        }
        if (current == null) {
            return null;
        }
        LatestStoreWritePosition next = current.fork(history);
        records.sink().forking(current, next);
        return next;
    }

    StoreWriteSequencer records() {
        return records;
    }

    @Override
    public boolean allowsSnapshot() {
        return records.sink().allowsSnapshot();
    }

    @Override
    public void beforeSnapshot() throws IOException {
        records.sink().flush();
    }

    /** Returns the size and the limit of the state. Thread-safe. */
    public ReplicatedStateMemoryUsage use() {
        return budget.use();
    }

    /** See {@link Cluster#level} and {@link FeatureLevel}. Thread-safe. */
    public int level() {
        return levels().effective();
    }

    private FeatureLevel.Levels levels() {
        return levels.get(nodes.members(), tables.table(ReplicatedStateMemoryBudget.TABLE));
    }

    /** See {@link Cluster#levelOf}. Thread-safe. */
    public int levelOf(NodeId member) {
        Row row = tables.table(ReplicatedStateMemoryBudget.TABLE).get(FeatureLevel.key(member));
        return row == null ? 0 : FeatureLevel.of(row);
    }

    /** Returns the members that keep the cluster below {@link Cluster#OLDEST_LEVEL}. Thread-safe. */
    public List<MemberRecord> outdatedMembers() {
        return level() >= Cluster.OLDEST_LEVEL
                ? List.of()
                : nodes.members().stream()
                        .filter(member -> levelOf(member.id()) < Cluster.OLDEST_LEVEL)
                        .toList();
    }

    /** Returns a change that records {@link Cluster#OLDEST_LEVEL} for the members that have a lower level. */
    public Change oldestLevelChange(List<MemberRecord> members) {
        return FeatureLevel.raiseToOldest(members, tables.table(ReplicatedStateMemoryBudget.TABLE));
    }

    /** Returns the member's site, and whether it is a witness. */
    public Placement placementOf(NodeId member) {
        return Sites.decode(tables.table(ClusterRow.TABLE).get(Sites.key(member)));
    }

    /** Returns an object that is replaced whenever a row about the members changes, such as a placement. */
    public Object memberRowsVersion() {
        return tables.table(ClusterRow.TABLE);
    }

    /**
     * Returns a change that records the member's memory limit, feature level and placement. The change also deletes the
     * rows of removed members. Returns null if all these rows are already up to date.
     */
    public @Nullable Change memberRowsChange(NodeId member, long bytes, Placement placement) {
        SortedRows rows = tables.table(ReplicatedStateMemoryBudget.TABLE);
        Row known = rows.get(ReplicatedStateMemoryBudget.key(member));
        Change.Builder change = Change.of();
        boolean changed = known == null || !Arrays.equals(known.value(), ReplicatedStateMemoryBudget.row(bytes));
        if (changed) {
            change.put(
                    ReplicatedStateMemoryBudget.TABLE,
                    ReplicatedStateMemoryBudget.key(member),
                    ReplicatedStateMemoryBudget.row(bytes));
        }
        changed |= FeatureLevel.record(change, rows, member, FeatureLevel.CURRENT);
        if (!placement.equals(placementOf(member))) {
            Sites.record(change, member, placement);
            changed = true;
        }
        for (NodeId gone : nodes.removed()) {
            for (String key : List.of(
                    ReplicatedStateMemoryBudget.key(gone),
                    FeatureLevel.key(gone),
                    Sites.key(gone),
                    StandbySelector.key(gone),
                    StandbySelector.acceptsReplicasKey(gone))) {
                if (rows.get(key) != null) {
                    change.delete(ReplicatedStateMemoryBudget.TABLE, key);
                    changed = true;
                }
            }
        }
        return changed ? change.build() : null;
    }

    @Override
    public void snapshot(DataOutput out) throws IOException {
        image().write(out);
    }

    /** Takes a snapshot without copying the tables, which are immutable trees. */
    @Override
    public Image image() {
        synchronized (applying) {
            Map<String, SortedRows> content = tables.tables();
            Supplier<SessionDirectoryState.Content> directory = sessions.image();
            List<MemberEpochState.NodeRecord> records = nodes.content();
            return out -> new Snapshot(content, directory.get(), records).write(out);
        }
    }

    /** Restores a snapshot and notifies listeners of the differences. A corrupt snapshot changes nothing. */
    @Override
    public void restore(long index, DataInput in) throws IOException {
        Snapshot snapshot = Snapshot.read(in, tables.tables(), heap);
        requireKnown(FeatureLevel.of(snapshot.tables()
                .getOrDefault(ReplicatedStateMemoryBudget.TABLE, SortedRows.EMPTY)
                .get(FeatureLevel.REACHED)));
        synchronized (applying) {
            replace(index, snapshot);
        }
    }

    /** Returns an independent state with the same content and no listeners, whose further records go to {@code sink}. */
    public ClusterState copy(CommittedStoreWriteSink sink) {
        ClusterState copy = new ClusterState(heap);
        synchronized (applying) {
            copy.replace(
                    appliedIndex, new Snapshot(tables.tables(), sessions.image().get(), nodes.content()));
        }
        copy.recordSink(sink);
        return copy;
    }

    /**
     * Clears the state and notifies listeners of the differences. Call only after one log has been discarded and before
     * the next is opened.
     */
    public void reset() {
        synchronized (applying) {
            replace(0, Snapshot.EMPTY);
        }
        batchApplied();
    }

    private void replace(long index, Snapshot snapshot) {
        visibleIndex = index;
        TreeSet<NodeId> lost = new TreeSet<>();
        Runnable notifyNodes = nodes.replace(snapshot.nodes(), lost);
        Runnable notifyTables = tables.replace(snapshot.tables());
        Runnable notifySessions = sessions.replace(snapshot.sessions(), lost);
        limit();
        notifyTables.run();
        notifySessions.run();
        notifyNodes.run();
        appliedIndex = index;
    }

    /**
     * Returns a digest of the replicated state, together with the log index at which it was taken. Commands continue to
     * be applied while the digest is computed.
     */
    public StateFingerprint fingerprint() {
        Image image;
        long index;
        synchronized (applying) {
            image = image();
            index = appliedIndex;
        }
        return new StateFingerprint(index, digest(image));
    }

    /** SHA-256 of the snapshot, in hexadecimal: equal on all nodes that have applied the same entries. */
    public String digest() {
        return digest(image());
    }

    private static String digest(Image image) {
        try {
            MessageDigest sha256 = Digests.sha256();
            image.write(new DataOutputStream(new DigestOutputStream(OutputStream.nullOutputStream(), sha256)));
            return HexFormat.of().formatHex(sha256.digest());
        } catch (IOException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Returns the index of the last log entry whose effects are visible and have been reported to listeners. It is 0
     * initially and after {@link #reset}.
     */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** Returns the index of the last entry whose effects a reader or a listener can have seen. It may still be being applied. */
    long visibleIndex() {
        return visibleIndex;
    }

    /** Returns an immutable view of all tables at one log index. Thread-safe. */
    public TablesSnapshot tablesImage(TableCatalog catalog) {
        synchronized (applying) {
            return new Rows(catalog, appliedIndex, tables.tables());
        }
    }

    private record Rows(TableCatalog catalog, long index, Map<String, SortedRows> tables) implements TablesSnapshot {
        @Override
        public Set<String> names() {
            return new TreeSet<>(tables.keySet());
        }

        @Override
        public int size(String table) {
            return tables.getOrDefault(table, SortedRows.EMPTY).size();
        }

        @Override
        public @Nullable Row get(String table, String key) {
            return tables.getOrDefault(table, SortedRows.EMPTY).get(key);
        }

        @Override
        public Iterator<Row> rows(String table) {
            return tables.getOrDefault(table, SortedRows.EMPTY).iterator();
        }
    }

    /** Returns the names of the non-empty tables. */
    public Set<String> tableNames() {
        return new TreeSet<>(tables.tables().keySet());
    }

    /** Returns all members, including those that are down, ordered by cluster address. IDs and addresses are unique. */
    public List<MemberRecord> members() {
        return nodes.members();
    }

    /** Returns the member with this ID, or null. */
    public @Nullable MemberRecord member(NodeId id) {
        for (MemberRecord member : nodes.members()) {
            if (member.id().equals(id)) {
                return member;
            }
        }
        return null;
    }

    public NodeEpochs epochs() {
        return nodes;
    }

    public ListenerRegistration onNodes(MemberStatusListener listener) {
        return nodes.listeners.add(listener);
    }

    ReplicatedStateMemoryBudget budget() {
        return budget;
    }

    CommitLatency commitLatency() {
        return commitLatency;
    }

    ReplicatedTableState tables() {
        return tables;
    }

    /** Returns whether no client or component is connected to any node. */
    @Override
    public boolean isIdle() {
        return sessions.isEmpty();
    }

    SessionDirectoryState sessions() {
        return sessions;
    }

    ListenerRegistration watch(String table, BiConsumer<@Nullable Row, @Nullable Row> watcher) {
        return tables.watch(table, watcher);
    }

    ListenerRegistration onBatchApplied(Runnable task) {
        return settled.add(task);
    }

    ListenerRegistration listen(ClusterSessionDirectory.Listener listener) {
        return sessions.listeners.add(listener);
    }
}
