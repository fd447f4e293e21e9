package org.trestle.cluster.sim;

import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;

/** Tables of a cluster of one, in memory and at the current feature level: every write is complete when the call returns. */
public final class LocalTables implements Tables {
    private final LocalNode node;
    private final Tables tables;
    private final AtomicReference<Runnable> beforeNextCommit = new AtomicReference<>(() -> {});

    public LocalTables() {
        this(TestTables.CATALOG);
    }

    /** Leaves the node at its feature level, which is 1 for a new one. */
    public LocalTables(LocalNode node) {
        this(node, TestTables.CATALOG);
    }

    public LocalTables(TableCatalog catalog) {
        this(new LocalNode(), catalog);
        upgrade();
    }

    private LocalTables(LocalNode node, TableCatalog catalog) {
        this.node = node;
        this.tables = node.tables().withCatalog(catalog);
    }

    @Override
    public TableCatalog catalog() {
        return tables.catalog();
    }

    /** Raises the cluster to the feature level of this release. */
    public void upgrade() {
        Change level = node.state().memberRowsChange(LocalNode.SELF, 1 << 30, Placement.NONE);
        if (level != null) {
            tables.commit(level);
        }
    }

    /** Runs a task once, after the next change has been decided and before it is committed. */
    public void beforeNextCommit(Runnable task) {
        beforeNextCommit.set(task);
    }

    /** Makes every write fail with this message, as without a quorum. Null restores normal operation. */
    public void refuse(@Nullable String message) {
        node.refuse(message);
    }

    /** A single node without failure detection never starts another epoch. */
    @Override
    public CompletionStage<Outcome> commitInEpoch(NodeId node, Change change) {
        return commit(change);
    }

    @Override
    public CompletionStage<Outcome> commitForSession(NodeId node, String account, String session, Change change) {
        return commit(change);
    }

    @Override
    public ListenerRegistration bindToEpoch(NodeId node) {
        return () -> {};
    }

    @Override
    public CompletionStage<Outcome> commit(Change change) {
        Runnable overtaking = beforeNextCommit.getAndSet(() -> {});
        ReadSet.untracked(() -> {
            overtaking.run();
            return true;
        });
        return tables.commit(change);
    }

    @Override
    public CompletionStage<Outcome> awaitOutcome(CompletionStage<Outcome> commit) {
        return tables.awaitOutcome(commit);
    }

    @Override
    public @Nullable Row get(String table, String key) {
        return tables.get(table, key);
    }

    @Override
    public List<Row> rows(String table) {
        return tables.rows(table);
    }

    @Override
    public List<Row> rows(String table, String prefix) {
        return tables.rows(table, prefix);
    }

    @Override
    public Iterator<Row> rowsFrom(String table, int offset) {
        return tables.rowsFrom(table, offset);
    }

    @Override
    public int size(String table) {
        return tables.size(table);
    }

    @Override
    public Set<String> names() {
        return tables.names();
    }

    @Override
    public TablesSnapshot image() {
        return tables.image();
    }

    @Override
    public CompletionStage<Void> stage(String name, int number, Change piece) {
        return tables.stage(name, number, piece);
    }

    @Override
    public CompletionStage<Outcome> commitStaged(String name, int pieces) {
        return tables.commitStaged(name, pieces);
    }

    @Override
    public ListenerRegistration watch(String table, BiConsumer<@Nullable Row, @Nullable Row> listener) {
        return tables.watch(table, listener);
    }

    @Override
    public void batch(Runnable committing) {
        tables.batch(committing);
    }

    @Override
    public ListenerRegistration onBatchApplied(Runnable task) {
        return tables.onBatchApplied(task);
    }

    @Override
    public CompletionStage<Void> barrier() {
        return tables.barrier();
    }

    @Override
    public CompletionStage<Void> awaitAppliedEverywhere() {
        return tables.awaitAppliedEverywhere();
    }
}
