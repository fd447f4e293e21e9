package org.trestle.feature.muc.maintenance;

import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.store.StoreOperation;

/** Creates persistent rooms and their archive records from the data of another server. Thread-safe. */
public final class PersistentRoomImporter {
    private static final int MAX_TEXT_CHARS = 2000;
    private static final int SALT_BYTES = 16;

    private final Tables tables;
    private final SecureRandom random;

    public PersistentRoomImporter(Tables tables, SecureRandom random) {
        this.tables = tables;
        this.random = random;
    }

    public @Nullable Room find(BareJid address) {
        Row row = tables.get(RoomStore.ROOMS, address.toString());
        return row == null ? null : Room.decode(row);
    }

    /**
     * Returns a new room without a subject.
     *
     * @throws IllegalArgumentException if the room exceeds a limit or has an unknown setting
     */
    public Room newRoom(
            RoomConfig config, RoomPrivacySettings privacy, boolean archived, Map<String, Affiliation> affiliations) {
        if (Stream.of(config.name(), config.description(), config.language(), config.password())
                .anyMatch(text -> text.length() > MAX_TEXT_CHARS || !XmlWriter.isLegal(text))) {
            throw new IllegalArgumentException(
                    "a setting is longer than " + MAX_TEXT_CHARS + " characters or has a control character");
        }
        if (affiliations.size() > Room.MAX_AFFILIATIONS) {
            throw new IllegalArgumentException("a room has at most " + Room.MAX_AFFILIATIONS + " affiliations");
        }
        if (!RoomPrivacySettings.PRIVATE_MESSAGE_OPTIONS.contains(privacy.privateMessages())) {
            throw new IllegalArgumentException("the setting for private messages is unknown");
        }
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        return new Room(config, privacy, affiliations, false, HexFormat.of().formatHex(salt), null, Change.ABSENT)
                .withArchive(archived);
    }

    /** Stores a room unless its address is in use. The room counts against the memory quota of its first owner. */
    public CompletionStage<Tables.Outcome> create(
            BareJid address, Room room, Map<Jid, String> nicknames, byte @Nullable [] vCardRow) {
        Change.Builder change = Change.of().put(RoomStore.ROOMS, address.toString(), room.encode(), Change.ABSENT);
        ReservedNicknames reserved = new ReservedNicknames(tables);
        nicknames.forEach((user, nickname) -> reserved.reserve(change, address, user, nickname));
        if (vCardRow != null) {
            change.put(RoomStore.TABLE_PREFIX + "vcard", address.toString(), vCardRow);
        }
        return tables.commit(change.build());
    }

    /**
     * Returns the store operation that imports a message into the room's archive. Elements that only a room may add,
     * and that the previous server added, are removed.
     */
    public static StoreOperation.Import archived(
            Tables tables, BareJid address, Room room, String id, Instant time, @Nullable Jid sender, Message message) {
        Jid from = message.from();
        RoomEvent.GroupMessage event = new RoomEvent.GroupMessage(
                from instanceof FullJid occupant ? occupant.resource() : "",
                "",
                sender == null
                        ? ""
                        : OccupantIds.of(
                                room.salt(),
                                sender,
                                AccountIdentity.of(tables, sender.bare().toString())),
                Objects.requireNonNullElse(message.id(), ""),
                Objects.requireNonNullElse(message.lang(), ""),
                MucElements.sanitizedContent(message),
                time.toEpochMilli());
        HistoryEntry entry = new HistoryEntry(
                event, sender == null ? "" : sender.toString(), room.config().nonAnonymous(), null);
        return new StoreOperation.Import(
                RoomArchive.entryOf(address.toString(), room, entry), id, time.toEpochMilli(), entry.encodeRecord());
    }
}
