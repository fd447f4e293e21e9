package org.trestle.admin.dns;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.xbill.DNS.SRVRecord;

/**
 * Sorts SRV targets in the order in which clients try them (RFC 2782): by priority, and within a priority by weighted
 * random selection.
 */
public final class SrvOrder {
    private SrvOrder() {}

    public static List<SRVRecord> of(List<SRVRecord> records, RandomGenerator random) {
        TreeMap<Integer, List<SRVRecord>> byPriority = new TreeMap<>();
        records.forEach(record -> byPriority
                .computeIfAbsent(record.getPriority(), priority -> new ArrayList<>())
                .add(record));
        List<SRVRecord> order = new ArrayList<>();
        for (List<SRVRecord> equal : byPriority.values()) {
            // The weighted selection in RFC 2782 requires records with weight 0 to come first.
            equal.sort(Comparator.comparingInt(SRVRecord::getWeight));
            while (!equal.isEmpty()) {
                int chosen = random.nextInt(
                        equal.stream().mapToInt(SRVRecord::getWeight).sum() + 1);
                int at = 0;
                for (int sum = equal.get(0).getWeight();
                        sum < chosen;
                        sum += equal.get(at).getWeight()) {
                    at++;
                }
                order.add(equal.remove(at));
            }
        }
        return order;
    }
}
