package org.trestle.migration.prosody;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.trestle.feature.imports.ImportedRoom;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.shell.ConsoleException;

/** Converts Prosody's rooms. Prosody omits the settings that were never changed, so its defaults are used for them. */
final class ProsodyRooms {
    /** The settings that have no equivalent and restrict nobody. */
    private static final Set<String> HARMLESS = Set.of("default_history_messages", "presence_broadcast", "logging");

    private final ImportSink sink;
    private final boolean serviceArchives;

    /** @param serviceArchives whether the room service has an archive, in which case its rooms use it by default */
    ProsodyRooms(ImportSink sink, boolean serviceArchives) {
        this.sink = sink;
        this.serviceArchives = serviceArchives;
    }

    void room(BareJid address, LuaOrErlangValue room) throws ConsoleException {
        LuaOrErlangValue data = room.get("_data");
        // Prosody replaces a destroyed room with a persistent tombstone, which reserves the address for some time.
        if (LuaReader.isTrue(data.get("destroyed"))) {
            throw new IllegalArgumentException("the room was destroyed");
        }
        if (!LuaReader.isTrue(data.get("persistent"))) {
            throw new IllegalArgumentException("the room is temporary");
        }
        data.leaveOut("occupant_id_salt");
        LuaOrErlangValue broadcast = data.get("presence_broadcast");
        broadcast.get("none").is("false");
        List<String> roles = RoomPrivacySettings.ROLES.stream()
                .filter(role -> broadcast.isEmpty() || LuaReader.isTrue(broadcast.get(role)))
                .toList();
        RoomPrivacySettings privacy = new RoomPrivacySettings(privateMessages(address, data), roles, List.of());
        RoomConfig config = config(data);
        boolean archived = data.get("archiving").flagOr(serviceArchives) && serviceArchives;
        ImportedRoom.Subject subject = ImportedRoom.Subject.of(
                ProsodyRecords.nickname(data.get("subject_from").textOr("")),
                data.get("subject").textOr(""),
                Instant.ofEpochSecond(
                        (long) Double.parseDouble(data.get("subject_time").textOr("0"))));
        Map<String, String> affiliations = affiliations(room);
        Map<String, String> nicknames = details(room, "reserved_nickname");
        sink.room(new ImportedRoom(
                address,
                config,
                privacy,
                archived,
                affiliations,
                nicknames,
                Map.of(),
                subject,
                null,
                data.hasUnreadExcept(HARMLESS) || room.hasUnreadExcept(Set.of("_data", "_affiliation_data"))));
    }

    private static RoomConfig config(LuaOrErlangValue data) {
        boolean membersOnly = LuaReader.isTrue(data.get("members_only"));
        return new RoomConfig(
                data.get("name").textOr(""),
                data.get("description").textOr(""),
                data.get("language").textOr(""),
                true,
                !LuaReader.isTrue(data.get("hidden")),
                membersOnly,
                LuaReader.isTrue(data.get("moderated")),
                data.get("whois").oneOf("moderators", "anyone").equals("anyone"),
                LuaReader.isTrue(data.get("allow_member_invites")) || !membersOnly,
                LuaReader.isTrue(data.get("changesubject")),
                data.get("password").textOr(""),
                0,
                Integer.parseInt(data.get("history_length").textOr("20")));
    }

    /** Reads both layouts: the table {@code _affiliations}, and JIDs as keys of the room's own table. */
    private static Map<String, String> affiliations(LuaOrErlangValue room) {
        room.leaveOut("_jid", "jid");
        Map<String, String> affiliations = new TreeMap<>();
        for (LuaOrErlangValue table : List.of(room, room.get("_affiliations"))) {
            table.entries().forEach((jid, affiliation) -> {
                if (!jid.equals("jid") && !jid.matches("_[^@]*") && affiliation.isScalar()) {
                    affiliations.put(jid, affiliation.text());
                } else {
                    table.get(jid);
                }
            });
        }
        return affiliations;
    }

    private static Map<String, String> details(LuaOrErlangValue room, String name) {
        Map<String, String> values = new TreeMap<>();
        room.get("_affiliation_data").entries().forEach((jid, details) -> {
            if (details.get(name).isScalar()) {
                values.put(jid, details.get(name).text());
            }
        });
        return values;
    }

    /** Returns who may send private messages. A restriction without an equivalent becomes a stricter one. */
    private String privateMessages(BareJid room, LuaOrErlangValue data) {
        String senders = data.get("allow_pm").textOr("visitor");
        String allowed = switch (senders) {
            case "visitor", "everyone" -> "anyone";
            case "participant", "participants" -> "participants";
            case "moderator", "moderators" -> "moderators";
            case "none" -> "none";
            default -> {
                sink.skipped(
                        "allow_pm = " + senders + " of " + room, "it has no equivalent, so nobody may write privately");
                yield "none";
            }
        };
        if (LuaReader.isTrue(data.get("allow_modpm")) && !allowed.equals("anyone")) {
            sink.skipped("allow_modpm of " + room, "private messages to moderators are restricted like all others");
        }
        return allowed;
    }
}
