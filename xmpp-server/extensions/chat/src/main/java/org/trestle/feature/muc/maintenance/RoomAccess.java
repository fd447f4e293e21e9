package org.trestle.feature.muc.maintenance;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.NodeContext;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.RoomStore;

/** The access that an account has through its affiliations with rooms. */
public final class RoomAccess {
    private RoomAccess() {}

    /** Scans all rooms. A ban is no grant, and stays. */
    public static List<AccessGrant> grantsOf(NodeContext node, String jid) {
        Tables tables = node.cluster().tables();
        AffiliationCleaner cleaner = new AffiliationCleaner(tables, Runnable::run);
        List<AccessGrant> grants = new ArrayList<>();
        for (Row row : tables.rows(RoomStore.ROOMS)) {
            Room room = Room.decode(row);
            Affiliation affiliation = room.affiliations().getOrDefault(jid, Affiliation.NONE);
            if (affiliation != Affiliation.NONE && affiliation != Affiliation.OUTCAST) {
                grants.add(new AccessGrant(
                        AccessGrant.Kind.ROOM,
                        row.key(),
                        affiliation.name().toLowerCase(Locale.ROOT),
                        () -> cleaner.remove(row.key(), jid)));
                if (!room.config().password().isEmpty()) {
                    grants.add(new AccessGrant(
                            AccessGrant.Kind.KNOWN_SECRET,
                            row.key(),
                            "the room's password, which an owner can change",
                            null));
                }
            }
        }
        return grants;
    }
}
