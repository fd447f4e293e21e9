package org.trestle.feature.muc.model;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.protocol.jid.Jid;

/**
 * The stored state of a room, without its occupants.
 *
 * @param affiliations the affiliations by bare JID; a user without an entry has none
 * @param locked true until the owner has submitted the initial configuration (XEP-0045 10.1)
 * @param salt makes the occupant IDs (XEP-0421) specific to this room
 * @param version the version of the row from which this value derives; a write is conditional on that version
 * @param archived whether the owners want the messages archived (XEP-0313)
 */
public record Room(
        RoomConfig config,
        RoomPrivacySettings privacy,
        Map<String, Affiliation> affiliations,
        boolean locked,
        String salt,
        @Nullable Subject subject,
        long version,
        boolean archived) {

    /**
     * The current subject.
     *
     * @param nick the nickname of the occupant who set it
     * @param at the time of the change, in milliseconds since the epoch
     */
    public record Subject(String nick, byte[] content, long at) {}

    public static final String TABLE = "rooms";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Creates a room whose {@link #archived} setting has its default value. */
    public Room(
            RoomConfig config,
            RoomPrivacySettings privacy,
            Map<String, Affiliation> affiliations,
            boolean locked,
            String salt,
            @Nullable Subject subject,
            long version) {
        this(config, privacy, affiliations, locked, salt, subject, version, isArchivedByDefault(config));
    }

    /**
     * Returns whether a room is archived if its owners have not chosen: it is if the room keeps a history. This matches
     * earlier releases, in which the history was the archive.
     */
    public static boolean isArchivedByDefault(RoomConfig config) {
        return config.historyLength() > 0;
    }

    /**
     * The maximum number of affiliations per room. They are all stored in the room's row, and this number leaves a
     * safety margin below the size limit of a row.
     */
    public static final int MAX_AFFILIATIONS = 5000;

    public Room {
        affiliations = Collections.unmodifiableMap(new LinkedHashMap<>(affiliations));
    }

    public Affiliation affiliation(Jid user) {
        Affiliation own = affiliations.get(user.bare().toString());
        if (own != null) {
            return own;
        }
        // XEP-0045 9.2: the ban of a domain applies to all of its users who have no affiliation of their own.
        return affiliations.get(user.domain()) == Affiliation.OUTCAST ? Affiliation.OUTCAST : Affiliation.NONE;
    }

    /** Returns whether the user's affiliation allows it to be in the room, regardless of how it joined. */
    public boolean admits(Jid user) {
        Affiliation affiliation = affiliation(user);
        return affiliation != Affiliation.OUTCAST && (!config.membersOnly() || affiliation.atLeast(Affiliation.MEMBER));
    }

    /** Returns this room with the given configuration. A configured room is unlocked. */
    public Room with(RoomConfig other) {
        return new Room(other, privacy, affiliations, false, salt, subject, version, archived);
    }

    public Room with(RoomPrivacySettings other) {
        return new Room(config, other, affiliations, locked, salt, subject, version, archived);
    }

    public Room with(Subject other) {
        return new Room(config, privacy, affiliations, locked, salt, other, version, archived);
    }

    public Room withArchive(boolean wanted) {
        return new Room(config, privacy, affiliations, locked, salt, subject, version, wanted);
    }

    public Room with(String account, Affiliation affiliation) {
        return with(List.of(account), affiliation);
    }

    public Room with(Collection<String> accounts, Affiliation affiliation) {
        Map<String, Affiliation> all = new LinkedHashMap<>(affiliations);
        if (affiliation == Affiliation.NONE) {
            accounts.forEach(all::remove);
        } else {
            accounts.forEach(account -> all.put(account, affiliation));
        }
        return new Room(config, privacy, all, locked, salt, subject, version, archived);
    }

    public boolean isLastOwner(String account) {
        return affiliations.get(account) == Affiliation.OWNER
                && affiliations.values().stream()
                                .filter(each -> each == Affiliation.OWNER)
                                .count()
                        == 1;
    }

    public String occupantId(Occupant occupant) {
        return OccupantIds.of(salt, occupant.jid(), occupant.identity());
    }

    /**
     * Returns an unguessable ID that distinguishes this room from other rooms at the same address. It is a hash of the
     * salt, so it cannot be used to compute occupant IDs.
     */
    public String identity() {
        return UUID.nameUUIDFromBytes(("identity " + salt).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    public byte[] encode() {
        return FORMAT.write(out -> {
            config.write(out);
            out.writeBoolean(locked);
            out.writeUTF(salt);
            out.writeInt(affiliations.size());
            for (Map.Entry<String, Affiliation> each : affiliations.entrySet()) {
                out.writeUTF(each.getKey());
                out.writeUTF(each.getValue().value());
            }
            out.writeBoolean(subject != null);
            if (subject != null) {
                out.writeUTF(subject.nick());
                out.writeLong(subject.at());
                out.writeInt(subject.content().length);
                out.write(subject.content());
            }
            // The remaining fields are optional: rows of older releases end before them.
            privacy.write(out);
            if (archived != isArchivedByDefault(config)) {
                out.writeBoolean(archived);
            }
        });
    }

    public static Room decode(Row row) {
        return FORMAT.read(row.value(), in -> {
            RoomConfig config = RoomConfig.read(in);
            boolean locked = in.readBoolean();
            String salt = in.readUTF();
            Map<String, Affiliation> affiliations = new LinkedHashMap<>();
            for (int count = in.readInt(); count > 0; count--) {
                String account = in.readUTF();
                Affiliation affiliation = Affiliation.of(in.readUTF());
                affiliations.put(account, affiliation == null ? Affiliation.NONE : affiliation);
            }
            Subject subject = null;
            if (in.readBoolean()) {
                String nick = in.readUTF();
                long at = in.readLong();
                subject = new Subject(nick, in.readNBytes(in.readInt()), at);
            }
            RoomPrivacySettings privacy =
                    in.available() > 0 ? RoomPrivacySettings.read(in) : RoomPrivacySettings.DEFAULT;
            boolean archived = in.available() > 0 ? in.readBoolean() : isArchivedByDefault(config);
            return new Room(config, privacy, affiliations, locked, salt, subject, row.version(), archived);
        });
    }
}
