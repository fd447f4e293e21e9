package org.trestle.feature.groups;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.protocol.jid.BareJid;

/** Reads and writes the affiliations of groups with rooms, for an import or export. Thread-safe; not for event loops. */
public final class GroupImportExport {
    private final Tables tables;

    public GroupImportExport(Cluster cluster) {
        this.tables = cluster.tables();
    }

    /** Returns the names of the affiliations, by the ID of the group and then by the address of the room. */
    public Map<String, Map<String, String>> roomsByGroupId() {
        Map<String, Map<String, String>> rooms = new HashMap<>();
        for (Row row : tables.rows(RoomGroups.TABLE)) {
            RoomGroups.decode(row)
                    .groups()
                    .forEach((id, affiliation) ->
                            rooms.computeIfAbsent(id, first -> new TreeMap<>()).put(row.key(), affiliation.value()));
        }
        return rooms;
    }

    /** Returns the room with only those affiliations that do not come from groups. */
    public Room withoutGroups(BareJid address, Room room) {
        Map<String, RoomGroups.Grant> grants = RoomGroups.decode(tables.get(RoomGroups.TABLE, address.toString()))
                .grants();
        return grants.isEmpty()
                ? room
                : new RoomGroups(Map.of(), grants)
                        .applyTo(room, new GroupSnapshot(tables))
                        .room();
    }

    public CompletionStage<Void> affiliate(Group group, BareJid room, Affiliation affiliation, Executor executor) {
        return new RoomGroupSync(tables, executor).set(room.toString(), group, affiliation);
    }
}
