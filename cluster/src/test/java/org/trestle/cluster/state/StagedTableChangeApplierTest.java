package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.cluster.sim.LocalTables;

final class StagedTableChangeApplierTest {
    private final LocalTables tables = new LocalTables();

    private static Change put(String key, int octets) {
        return Change.of().put("users", key, new byte[octets]).build();
    }

    private Tables.Outcome commit(String name, int pieces) {
        return tables.commitStaged(name, pieces).toCompletableFuture().join();
    }

    @Test
    void allPiecesApplyAtOneLogIndex() {
        List<Long> versions = new ArrayList<>();
        tables.watch(
                "users",
                (before, after) -> versions.add(Objects.requireNonNull(after).version()));
        tables.stage("a", 0, put("alice", 3)).toCompletableFuture().join();
        tables.stage("a", 1, put("bob", StateLimits.VALUE_BYTES))
                .toCompletableFuture()
                .join();
        assertEquals(List.of(), versions);
        assertNull(tables.get("users", "alice"));

        Tables.Outcome outcome = commit("a", 2);
        assertTrue(outcome.applied());
        assertEquals(List.of(outcome.index(), outcome.index()), versions);
        assertArrayEquals(
                new byte[StateLimits.VALUE_BYTES],
                Objects.requireNonNull(tables.get("users", "bob")).value());
        assertFalse(tables.names().contains(StagedTableChangeApplier.TABLE));
    }

    @Test
    void anIncompleteChangeHasNoEffect() {
        tables.stage("a", 0, put("alice", 3)).toCompletableFuture().join();
        tables.stage("b", 0, put("bob", 3)).toCompletableFuture().join();
        assertFalse(commit("a", 2).applied());
        assertNull(tables.get("users", "alice"));
        assertFalse(commit("b", 1).applied(), "the first commit discards all staged chunks");
        assertEquals(List.of(), tables.rows(StagedTableChangeApplier.TABLE));
    }

    @Test
    void aStateImageIsImmutable() {
        tables.commit(put("alice", 3));
        TablesSnapshot image = tables.image();
        tables.commit(put("bob", 3));
        assertEquals(1, image.size("users"));
        assertNotNull(image.get("users", "alice"));
        assertNull(image.get("users", "bob"));
        assertTrue(image.index() < tables.image().index());
    }
}
