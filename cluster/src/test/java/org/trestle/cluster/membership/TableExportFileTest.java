package org.trestle.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.sim.LocalNode;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.cluster.state.StateLimits;

/** Tests that a node that leaves a cluster keeps all rows, regardless of their size. */
final class TableExportFileTest {
    private static final String SMALL = "settings";
    private static final String BIG = "of-account.offline";

    @TempDir
    Path data;

    private static void put(LocalTables tables, String table, String key, byte[] value) {
        Change change = Change.of().put(table, key, value).build();
        assertTrue(tables.commit(change).toCompletableFuture().join().applied());
    }

    @Test
    void rowsOfAnySizeAreRestored() throws Exception {
        LocalTables before = new LocalTables();
        for (int i = 0; i < 2_500; i++) {
            put(before, SMALL, "key" + i, ("value" + i).getBytes(StandardCharsets.US_ASCII));
        }
        for (int size :
                new int[] {190_000, 190_000, 190_000, StateLimits.VALUE_BYTES, 1, StateLimits.VALUE_BYTES, 0, 250_000
                }) {
            byte[] value = new byte[size];
            Arrays.fill(value, (byte) size);
            put(before, BIG, "user@trestle.test/" + before.rows(BIG).size(), value);
        }
        new TableExportFile(data).save(List.of(), before, List.of(BIG, SMALL), null);

        LocalTables after = new LocalTables();
        new TableExportFile(data).restore(after).toCompletableFuture().join();
        for (String table : List.of(BIG, SMALL)) {
            List<Row> rows = before.rows(table);
            assertEquals(rows.size(), after.rows(table).size());
            for (Row row : rows) {
                Row arrived = after.get(table, row.key());
                assertArrayEquals(row.value(), arrived == null ? null : arrived.value(), row.key());
            }
        }
    }

    @Test
    void emptyExportIsRestored() throws Exception {
        new TableExportFile(data).save(List.of(), new LocalTables(new LocalNode()), List.of(), null);
        LocalTables after = new LocalTables(new LocalNode());
        new TableExportFile(data).restore(after).toCompletableFuture().join();
        assertEquals(0, after.names().size());
    }
}
