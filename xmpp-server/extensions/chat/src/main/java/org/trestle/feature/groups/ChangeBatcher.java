package org.trestle.feature.groups;

import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Combines small conditional changes into few log entries. Not thread-safe; blocks. */
final class ChangeBatcher {
    private static final int MAX_BATCH_BYTES = 200 << 10;
    private static final int OP_OVERHEAD_BYTES = 32;

    private final Tables tables;
    private final List<Change.Op> ops = new ArrayList<>();
    private int bytes;
    private int changes;
    private int rejected;

    ChangeBatcher(Tables tables) {
        this.tables = tables;
    }

    void add(Change change) throws ConsoleException {
        int size = change.ops().stream()
                .mapToInt(op -> OP_OVERHEAD_BYTES
                        + op.value().length
                        + op.table().length()
                        + 3 * op.key().length())
                .sum();
        if (bytes + size > MAX_BATCH_BYTES) {
            flush();
        }
        ops.addAll(change.ops());
        bytes += size;
        changes++;
    }

    /** Commits what remains. Returns the number of changes so far that a concurrent write has made fail. */
    int flush() throws ConsoleException {
        if (!ops.isEmpty()
                && !Await.done(tables.commit(new Change(ops)), Await.CHANGE_TIMEOUT)
                        .applied()) {
            rejected += changes;
        }
        ops.clear();
        bytes = 0;
        changes = 0;
        return rejected;
    }
}
