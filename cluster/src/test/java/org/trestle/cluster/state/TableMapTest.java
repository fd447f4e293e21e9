package org.trestle.cluster.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Row;

final class TableMapTest {
    @Test
    void behavesLikeAMapWithoutTheEmptyTablesAndLeavesEarlierVersionsUnchanged() {
        Random random = new Random(1);
        TableMap tables = TableMap.EMPTY;
        Map<String, SortedRows> expected = new HashMap<>();
        for (int step = 0; step < 2_000; step++) {
            String name = "table" + random.nextInt(8);
            SortedRows rows = random.nextBoolean()
                    ? SortedRows.EMPTY
                    : SortedRows.of(List.of(new Row(name, "key", new byte[0], step)));
            TableMap before = tables;
            tables = tables.with(name, rows);
            assertEquals(expected, before);
            expected.compute(name, (key, old) -> rows.size() == 0 ? null : rows);
            assertEquals(expected, tables);
            assertEquals(expected.keySet(), tables.keySet());
            assertEquals(rows.size(), tables.table(name).size());
        }
    }
}
