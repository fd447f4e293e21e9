package org.trestle.feature.groups;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;

/**
 * The groups that have an affiliation with one room. Their members are written into the room's own list, so that clients
 * see them there and find their OMEMO recipients. The row is deleted with the room.
 *
 * @param groups the affiliation of each group, by ID
 * @param grants what the groups have changed in the room's list, by bare JID
 */
record RoomGroups(Map<String, Affiliation> groups, Map<String, Grant> grants) {
    static final String TABLE = RoomStore.TABLE_PREFIX + "groups";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** An affiliation that a group has given, and the account's own one, to which it returns when it leaves the group. */
    record Grant(Affiliation own, Affiliation given) {
        /**
         * Returns what the account holds without its groups, if the room lists it as {@code current}. A ban, and a promotion
         * above the given affiliation, are the room's own decisions. Anything between is a remainder of the given one.
         */
        Affiliation withoutGroups(Affiliation current) {
            return given.atLeast(current) && current.atLeast(own) ? own : current;
        }
    }

    /** A room after its groups have been applied, and the record of that. */
    record Applied(Room room, RoomGroups record) {}

    /**
     * Gives each member the highest affiliation of its groups, unless it has a higher one or is banned, and takes back
     * what former members were given.
     */
    Applied applyTo(Room room, GroupSnapshot snapshot) {
        Map<String, Affiliation> remaining = new TreeMap<>(groups);
        remaining.keySet().removeIf(id -> !snapshot.exists(id));
        Map<String, Affiliation> wanted = new TreeMap<>();
        grants.keySet().forEach(account -> wanted.put(account, Affiliation.NONE));
        remaining.forEach((id, affiliation) -> snapshot.members(id)
                .forEach(account -> wanted.merge(account, affiliation, (a, b) -> a.atLeast(b) ? a : b)));

        Map<String, Grant> given = new TreeMap<>();
        Map<Affiliation, List<String>> changes = new EnumMap<>(Affiliation.class);
        wanted.forEach((account, ofGroups) -> {
            Affiliation current = room.affiliation(BareJid.of(account));
            Grant grant = grants.get(account);
            Affiliation own = grant == null ? current : grant.withoutGroups(current);
            Affiliation next = own == Affiliation.OUTCAST || own.atLeast(ofGroups) ? own : ofGroups;
            if (next != own) {
                given.put(account, new Grant(own, next));
            } else if (ofGroups != Affiliation.NONE && own == Affiliation.OUTCAST) {
                // The record outlasts a ban or a promotion, so that undoing it gives the account nothing of its own.
                given.put(account, new Grant(Affiliation.NONE, ofGroups));
            } else if (ofGroups != Affiliation.NONE
                    && own != ofGroups
                    && grant != null
                    && !grant.own().atLeast(ofGroups)) {
                given.put(account, new Grant(grant.own(), ofGroups));
            }
            if (next != current) {
                changes.computeIfAbsent(next, first -> new ArrayList<>()).add(account);
            }
        });
        Room after = room;
        for (Map.Entry<Affiliation, List<String>> change : changes.entrySet()) {
            after = after.with(change.getValue(), change.getKey());
        }
        return new Applied(after, new RoomGroups(remaining, given));
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeInt(groups.size());
            for (Map.Entry<String, Affiliation> group : groups.entrySet()) {
                out.writeUTF(group.getKey());
                out.writeUTF(group.getValue().value());
            }
            out.writeInt(grants.size());
            for (Map.Entry<String, Grant> grant : grants.entrySet()) {
                out.writeUTF(grant.getKey());
                out.writeUTF(grant.getValue().own().value());
                out.writeUTF(grant.getValue().given().value());
            }
        });
    }

    /** Decodes a row into maps that the caller may change. */
    static RoomGroups decode(@Nullable Row row) {
        RoomGroups decoded = new RoomGroups(new TreeMap<>(), new TreeMap<>());
        return row == null
                ? decoded
                : FORMAT.read(row.value(), in -> {
                    for (int left = in.readInt(); left > 0; left--) {
                        decoded.groups.put(in.readUTF(), affiliation(in.readUTF()));
                    }
                    for (int left = in.readInt(); left > 0; left--) {
                        decoded.grants.put(
                                in.readUTF(), new Grant(affiliation(in.readUTF()), affiliation(in.readUTF())));
                    }
                    return decoded;
                });
    }

    private static Affiliation affiliation(String value) {
        return Objects.requireNonNull(Affiliation.of(value), "unknown affiliation");
    }
}
