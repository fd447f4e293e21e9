package org.trestle.cluster.membership;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The copy of the tables that a node keeps when it leaves its cluster, excluding that cluster's own metadata. The copy
 * is stored in one file, readable only by its owner, until the node has committed it to its new stand-alone log.
 */
final class TableExportFile {
    /** Reads the file, which the thread that completes a commit must not do. */
    private static final Executor READER = BoundedExecutors.create("table-import", 1, 64);

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The logger name differs from the class name, so that operators' existing log filters keep working. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.membership.Carried");

    private static final int MAGIC = 0x54524331;
    private static final int CHUNK_ROWS = 1_000;

    /**
     * The maximum size of the rows that are committed in one change, which is half of the maximum command size. A
     * larger row is committed on its own.
     */
    private static final int CHUNK_BYTES = 256 << 10;

    private final Path file;

    TableExportFile(Path data) {
        file = data.resolve("join").resolve("tables");
    }

    /**
     * Writes the rows of the named tables to the export file.
     *
     * @param metadata rows of the new cluster's {@link MembershipMetadataTable}
     * @param head the position from which the node will number stored records (bulk data) after leaving. It is the only
     *     row of {@link LatestStoreWritePosition#TABLE} that is exported, because the other rows apply only to the old
     *     cluster
     */
    void save(List<Row> metadata, Tables tables, Iterable<String> names, @Nullable LatestStoreWritePosition head)
            throws IOException {
        DurableFiles.write(
                file,
                to -> FORMAT.write(to, out -> {
                    out.writeInt(MAGIC);
                    write(out, metadata);
                    for (String table : names) {
                        write(out, exported(tables, table, head));
                    }
                    out.writeBoolean(false);
                }));
    }

    private static void write(DataOutputStream out, List<Row> rows) throws IOException {
        for (Row row : rows) {
            out.writeBoolean(true);
            out.writeUTF(row.table());
            out.writeUTF(row.key());
            VersionedEncoding.bytes(out, row.value());
        }
    }

    private static List<Row> exported(Tables tables, String table, @Nullable LatestStoreWritePosition head) {
        if (table.equals(LatestStoreWritePosition.TABLE)) {
            return head == null ? List.of() : List.of(new Row(table, LatestStoreWritePosition.KEY, head.encode(), 0));
        }
        return table.equals(MembershipMetadataTable.TABLE) ? List.of() : tables.rows(table);
    }

    boolean exists() {
        return Files.exists(file);
    }

    void clear() throws IOException {
        if (exists()) {
            DurableFiles.delete(file);
        }
    }

    /** Commits the copied rows to {@code tables} in bounded batches. */
    CompletionStage<Void> restore(Tables tables) throws IOException {
        if (!exists()) {
            return CompletableFuture.completedFuture(null);
        }
        DataInputStream in = FORMAT.open(new BufferedInputStream(Files.newInputStream(file), 1 << 16));
        if (in.readInt() != MAGIC) {
            in.close();
            throw new IOException(file + " does not hold tables");
        }
        return new RowReader(in).into(tables).whenComplete((done, failure) -> {
            try {
                in.close();
            } catch (IOException closeFailure) {
                LOG.debug("{} was not closed", file, closeFailure);
            }
        });
    }

    /**
     * Reads the remaining rows with one row of lookahead, so that a row's size is known before it is added to a change.
     */
    private static final class RowReader {
        private final DataInputStream in;
        private @Nullable Row next;

        RowReader(DataInputStream in) throws IOException {
            this.in = in;
            this.next = read();
        }

        private @Nullable Row read() throws IOException {
            return in.readBoolean() ? new Row(in.readUTF(), in.readUTF(), VersionedEncoding.bytes(in), 0) : null;
        }

        CompletionStage<Void> into(Tables tables) {
            if (next == null) {
                return CompletableFuture.completedFuture(null);
            }
            try {
                return tables.commit(chunk(tables)).thenComposeAsync(outcome -> into(tables), READER);
            } catch (IOException damaged) {
                return CompletableFuture.failedFuture(damaged);
            }
        }

        private Change chunk(Tables tables) throws IOException {
            Change.Builder change = Change.of();
            int bytes = 0;
            for (int rows = 0; next != null && rows < CHUNK_ROWS; rows++) {
                bytes += 3 * (next.table().length() + next.key().length()) + next.value().length;
                if (rows > 0 && bytes > CHUNK_BYTES) {
                    break;
                }
                if (!isRestoredHead(tables, next)) {
                    change.put(next.table(), next.key(), next.value());
                }
                next = read();
            }
            return change.build();
        }

        /**
         * Returns whether {@code row} holds the position of the latest stored record ({@link LatestStoreWritePosition})
         * and an earlier import has already written it. If an import is repeated after a crash, it must skip this row;
         * otherwise the position would move backwards.
         */
        private static boolean isRestoredHead(Tables tables, Row row) {
            LatestStoreWritePosition exported =
                    row.table().equals(LatestStoreWritePosition.TABLE) ? LatestStoreWritePosition.of(row) : null;
            LatestStoreWritePosition current =
                    exported == null ? null : LatestStoreWritePosition.of(tables.get(row.table(), row.key()));
            return exported != null && current != null && current.history() == exported.history();
        }
    }
}
