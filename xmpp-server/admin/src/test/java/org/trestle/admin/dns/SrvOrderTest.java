package org.trestle.admin.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.SRVRecord;

final class SrvOrderTest {
    private static List<SRVRecord> records(String... data) {
        return Stream.of(data)
                .map(each -> (SRVRecord) ZoneRecordFormat.parseStored("_x._tcp.example.com. 300 IN SRV " + each))
                .toList();
    }

    @Test
    void ordersByPriorityThenRandomlyByWeight() {
        List<SRVRecord> records = records("10 0 1 last.", "0 60 1 a.", "0 20 1 b.", "0 20 1 c.", "0 0 1 never.");
        Map<String, Integer> first = new HashMap<>();
        Random random = new Random(2782);
        for (int i = 0; i < 10_000; i++) {
            List<SRVRecord> order = SrvOrder.of(records, random);
            assertEquals(5, order.size());
            assertEquals("last.", order.get(4).getTarget().toString());
            first.merge(order.get(0).getTarget().toString(), 1, Integer::sum);
        }
        assertTrue(Math.abs(first.get("a.") - 6000) < 300, first::toString);
        assertTrue(Math.abs(first.get("b.") - 2000) < 300, first::toString);
        assertTrue(first.getOrDefault("never.", 0) < 200, first::toString);
    }

    @Test
    void zeroWeightTargetsAreIncluded() {
        assertEquals(
                2, SrvOrder.of(records("0 0 1 a.", "0 0 1 b."), new Random(1)).size());
    }
}
