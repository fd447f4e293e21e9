package org.trestle.cluster.sim;

import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;

/** Tables of a cluster of one, in memory: every write is complete when the call returns. */
public final class LocalTables implements Tables {
    private final LocalNode node;

    public LocalTables() {
        this(new LocalNode());
    }

    public LocalTables(LocalNode node) {
        this.node = node;
    }

    /** Makes every write fail with this message, as without a quorum. Null restores normal operation. */
    public void refuse(@Nullable String message) {
        node.refuse(message);
    }

    @Override
    public CompletionStage<Outcome> commit(Change change) {
        return node.tables().commit(change);
    }

    @Override
    public @Nullable Row get(String table, String key) {
        return node.tables().get(table, key);
    }

    @Override
    public List<Row> rows(String table) {
        return node.tables().rows(table);
    }

    @Override
    public List<Row> rows(String table, String prefix) {
        return node.tables().rows(table, prefix);
    }

    @Override
    public Iterator<Row> rowsFrom(String table, int offset) {
        return node.tables().rowsFrom(table, offset);
    }

    @Override
    public int size(String table) {
        return node.tables().size(table);
    }

    @Override
    public Set<String> names() {
        return node.tables().names();
    }

    @Override
    public TablesSnapshot image() {
        return node.tables().image();
    }

    @Override
    public CompletionStage<Void> stage(String name, int number, Change piece) {
        return node.tables().stage(name, number, piece);
    }

    @Override
    public CompletionStage<Outcome> commitStaged(String name, int pieces) {
        return node.tables().commitStaged(name, pieces);
    }

    @Override
    public ListenerRegistration watch(String table, BiConsumer<@Nullable Row, @Nullable Row> listener) {
        return node.tables().watch(table, listener);
    }

    @Override
    public void batch(Runnable committing) {
        node.tables().batch(committing);
    }

    @Override
    public ListenerRegistration onBatchApplied(Runnable task) {
        return node.tables().onBatchApplied(task);
    }

    @Override
    public CompletionStage<Void> barrier() {
        return node.tables().barrier();
    }

    @Override
    public CompletionStage<Void> awaitAppliedEverywhere() {
        return node.tables().awaitAppliedEverywhere();
    }
}
