package org.trestle.cluster.state;

import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Priority;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.CommandInFlightException;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.RowFilter;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.cluster.log.ReplicatedLog;

/**
 * Implements the replicated tables on top of the state machine. A change that exceeds one of the {@link StateLimits} or
 * writes a row twice is rejected with {@link IllegalArgumentException} before it is sent.
 */
public final class StateMachineTables implements Tables {
    private final ClusterState state;
    private final Supplier<ReplicatedLog> log;
    private final ApplyBarrier others;
    private final CommandSubmitter submission;
    private final TableCatalog catalog;
    private final boolean declaredOnly;

    /** The epoch to which a thread has bound its commits. All views of the tables share it. */
    private final ThreadLocal<@Nullable Epoch> boundEpoch;

    private record Epoch(NodeId node, long number) {}

    /**
     * Creates the tables. {@code log} is queried for each write, because the log changes when the node joins or leaves
     * a cluster.
     */
    public StateMachineTables(ClusterState state, Supplier<ReplicatedLog> log, ApplyBarrier others) {
        this(state, log, others, TableCatalog.CORE, false, new ThreadLocal<>());
    }

    private StateMachineTables(
            ClusterState state,
            Supplier<ReplicatedLog> log,
            ApplyBarrier others,
            TableCatalog catalog,
            boolean declaredOnly,
            ThreadLocal<@Nullable Epoch> boundEpoch) {
        this.boundEpoch = boundEpoch;
        this.catalog = catalog;
        this.declaredOnly = declaredOnly;
        this.state = state;
        this.log = log;
        this.others = others;
        this.submission = new CommandSubmitter(log, state.commitLatency()::record);
    }

    /** Returns a view of the same tables that refuses to write a table which is missing from the catalog. */
    public StateMachineTables declaredOnly() {
        return new StateMachineTables(state, log, others, catalog, true, boundEpoch);
    }

    /** Returns a view of the same tables with another catalog than {@link TableCatalog#CORE}. */
    public StateMachineTables withCatalog(TableCatalog other) {
        return new StateMachineTables(state, log, others, other, declaredOnly, boundEpoch);
    }

    /** Returns a view of the same tables that writes through another log. */
    public StateMachineTables withLog(Supplier<ReplicatedLog> other) {
        return new StateMachineTables(state, other, others, catalog, declaredOnly, boundEpoch);
    }

    @Override
    public TableCatalog catalog() {
        return catalog;
    }

    private void checkDeclared(Change change) {
        if (declaredOnly) {
            catalog.requireDeclared(change);
        }
    }

    private void validate(Change change) {
        checkDeclared(change);
        ReplicatedTableState.checkDistinct(change);
    }

    @Override
    public CompletionStage<Outcome> commit(Change change) {
        return ReadSet.commit(change, this::write);
    }

    private CompletionStage<Outcome> write(Change change) {
        validate(change);
        Epoch epoch = boundEpoch.get();
        return submit(withRecords(
                change,
                epoch == null
                        ? new Command.Write(change)
                        : new Command.WriteInEpoch(epoch.node(), epoch.number(), change)));
    }

    @Override
    public ListenerRegistration bindToEpoch(NodeId node) {
        boundEpoch.set(new Epoch(node, state.epochs().epoch(node)));
        return boundEpoch::remove;
    }

    @Override
    public CompletionStage<Outcome> commitInEpoch(NodeId node, Change change) {
        if (boundEpoch.get() != null) {
            return commit(change);
        }
        validate(change);
        return submit(withRecords(
                change, new Command.WriteInEpoch(node, state.epochs().epoch(node), change)));
    }

    @Override
    public CompletionStage<Outcome> commitForSession(NodeId node, String account, String session, Change change) {
        validate(change);
        Command.SessionName name = new Command.SessionName(account, session);
        return submit(withRecords(
                change, new Command.WriteInEpoch(node, state.epochs().epoch(node), name, change)));
    }

    private Command withRecords(Change change, Command write) {
        return change.records().isEmpty() ? write : state.records().command(write);
    }

    private CompletionStage<Outcome> submit(Command command) {
        boolean compresses = command instanceof Command.WriteRecords;
        return (compresses ? submission.submitCompressed(command) : submission.submit(command))
                .thenCompose(StateMachineTables::outcome);
    }

    @Override
    public CompletionStage<Outcome> awaitOutcome(CompletionStage<Outcome> commit) {
        return commit.exceptionallyCompose(failure -> FailureCauses.cause(failure)
                        instanceof CommandInFlightException inFlight
                ? inFlight.result().thenApply(StateMachineResult::decode).thenCompose(StateMachineTables::outcome)
                : commit);
    }

    private static CompletionStage<Outcome> outcome(StateMachineResult reply) {
        return switch (reply.status()) {
            case APPLIED -> done(new Outcome(true, null, reply.index()));
            case CONFLICT -> done(new Outcome(false, reply.detail(), reply.index()));
            case DEPOSED ->
                CommandSubmitter.fail(
                        "the cluster has declared this node lost, or the session has moved; nothing was written");
            case FULL -> CommandSubmitter.full(reply);
            default -> CommandSubmitter.fail("the cluster refused the change, nothing was written: " + reply.detail());
        };
    }

    @Override
    public CompletionStage<Void> stage(String name, int number, Change piece) {
        checkDeclared(piece);
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        for (Change part : StagedTableChangeApplier.put(name, number, piece)) {
            done = done.thenCompose(before -> commit(part)).thenAccept(there -> {});
        }
        return done;
    }

    @Override
    public CompletionStage<Outcome> commitStaged(String name, int pieces) {
        Command.WriteStaged staged = new Command.WriteStaged(name, pieces);
        Epoch epoch = boundEpoch.get();
        return submit(epoch == null ? staged : new Command.WriteStagedInEpoch(epoch.node(), epoch.number(), staged));
    }

    private static CompletionStage<Outcome> done(Outcome outcome) {
        return CompletableFuture.completedFuture(outcome);
    }

    @Override
    public @Nullable Row get(String table, String key) {
        SortedRows rows = state.tables().table(table);
        Row row = rows.get(key);
        if (ReadSet.isTracking() && !isStorePosition(table, key)) {
            ReadSet.recordRead(Precondition.Version.of(table, key, row), rows);
        }
        return row;
    }

    /** Every archived message advances this row, and the state machine reads it again when it numbers the records. */
    private static boolean isStorePosition(String table, String key) {
        return table.equals(LatestStoreWritePosition.TABLE) && key.equals(LatestStoreWritePosition.KEY);
    }

    private SortedRows readRange(String table, String prefix) {
        SortedRows rows = state.tables().table(table);
        if (ReadSet.isTracking()) {
            ReadSet.recordRead(Precondition.Range.of(table, prefix, RowFilter.ALL, rows.list(prefix)), rows);
        }
        return rows;
    }

    @Override
    public List<Row> rows(String table) {
        return readRange(table, "").list();
    }

    @Override
    public List<Row> rows(String table, String prefix) {
        return readRange(table, prefix).list(prefix);
    }

    @Override
    public Iterator<Row> rowsFrom(String table, int offset) {
        return readRange(table, "").iterator(offset);
    }

    @Override
    public int size(String table) {
        SortedRows rows = state.tables().table(table);
        if (ReadSet.isTracking()) {
            ReadSet.recordRead(new Precondition.Count(table, "", rows.size(), rows.size()), rows);
        }
        return rows.size();
    }

    @Override
    public Set<String> names() {
        return state.tableNames();
    }

    @Override
    public ReplicatedStateMemoryUsage.Part use(LimitedResource share) {
        return state.budget().use(share);
    }

    @Override
    public boolean admits(LimitedResource share, Priority priority) {
        return state.budget().admits(share, priority);
    }

    @Override
    public TablesSnapshot image() {
        return state.tablesImage(catalog);
    }

    @Override
    public ListenerRegistration watch(String table, BiConsumer<@Nullable Row, @Nullable Row> listener) {
        return state.watch(table, listener);
    }

    @Override
    public void batch(Runnable committing) {
        log.get().batch(committing);
    }

    @Override
    public void expedite() {
        log.get().expedite();
    }

    @Override
    public ListenerRegistration onBatchApplied(Runnable task) {
        return state.onBatchApplied(task);
    }

    @Override
    public CompletionStage<Void> barrier() {
        return log.get().barrier().thenAccept(index -> {});
    }

    @Override
    public CompletionStage<Void> awaitAppliedEverywhere() {
        return others.awaitAppliedEverywhere(state.visibleIndex());
    }

    @Override
    public CompletionStage<Void> awaitAppliedEverywhere(Predicate<NodeId> evenIfSlow) {
        return others.awaitAppliedEverywhere(state.visibleIndex(), evenIfSlow);
    }

    @Override
    public CompletionStage<Void> awaitAppliedBy(long index, Predicate<NodeId> isRequired) {
        return others.awaitAppliedBy(index, isRequired);
    }
}
