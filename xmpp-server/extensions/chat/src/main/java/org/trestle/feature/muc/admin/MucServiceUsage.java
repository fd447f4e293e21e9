package org.trestle.feature.muc.admin;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.feature.muc.store.RoomStore;

/**
 * The number of rooms and occupants of one MUC service.
 *
 * @param occupants the number of occupants; a user counts once for each room
 */
record MucServiceUsage(String domain, int rooms, int occupants) {

    /** Returns the usage of each service, sorted by domain. */
    static List<MucServiceUsage> of(Tables tables, Iterable<String> domains) {
        Map<String, Integer> rooms = count(tables.rows(RoomStore.ROOMS));
        Map<String, Integer> occupants = count(tables.rows(RoomStore.OCCUPANTS));
        return MucServiceDomains.all(tables, domains).stream()
                .map(domain ->
                        new MucServiceUsage(domain, rooms.getOrDefault(domain, 0), occupants.getOrDefault(domain, 0)))
                .toList();
    }

    private static Map<String, Integer> count(List<Row> rows) {
        Map<String, Integer> count = new HashMap<>();
        for (Row row : rows) {
            String key = row.key();
            int slash = key.indexOf('/');
            count.merge(key.substring(key.indexOf('@') + 1, slash < 0 ? key.length() : slash), 1, Integer::sum);
        }
        return count;
    }
}
