package org.trestle.feature.muc.maintenance;

import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Precondition;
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
import org.trestle.feature.muc.store.BanReasonStore;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.store.StoreOperation;

/** Creates persistent rooms and their archive records from the data of another server, and reads what an export needs. Thread-safe. */
public final class PersistentRoomImporter {
    private static final int MAX_TEXT_CHARS = 2000;
    private static final String RETRACT = "urn:xmpp:message-retract:1";
    private static final int SALT_BYTES = 16;
    private static final String VCARDS = RoomStore.TABLE_PREFIX + "vcard";

    private final Tables tables;
    private final ReservedNicknames reserved;
    private final BanReasonStore reasons;
    private final SecureRandom random;

    public PersistentRoomImporter(Cluster cluster, SecureRandom random) {
        this.tables = cluster.tables();
        this.reserved = new ReservedNicknames(tables);
        this.reasons = new BanReasonStore(cluster);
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
        if (!RoomPrivacySettings.PRIVATE_MESSAGE_OPTIONS.contains(privacy.privateMessages())
                || !RoomPrivacySettings.ROLES.containsAll(privacy.broadcastRoles())
                || !RoomPrivacySettings.MEMBER_LIST_OPTIONS.containsAll(privacy.memberListReaders())
                || config.maxOccupants() < 0
                || config.historyLength() < 0) {
            throw new IllegalArgumentException("a privacy setting is unknown, or a limit is negative");
        }
        byte[] salt = new byte[SALT_BYTES];
        random.nextBytes(salt);
        return new Room(config, privacy, affiliations, false, HexFormat.of().formatHex(salt), null, Change.ABSENT)
                .withArchive(archived);
    }

    /**
     * Stores a room unless its address is in use. It is always given a creator, because {@link RoomCleanup} otherwise takes a room
     * without an owner for that of an anonymous user, and deletes it. The creator is the first owner that matches
     * {@code mayCreate}, or else the room itself.
     */
    public CompletionStage<Tables.Outcome> create(
            BareJid address,
            Room room,
            Predicate<String> mayCreate,
            Map<Jid, String> nicknames,
            Map<Jid, String> banReasons) {
        Change.Builder change = Change.of().put(RoomStore.ROOMS, address.toString(), room.encode(), Change.ABSENT);
        Jid creator = room.affiliations().entrySet().stream()
                .filter(each -> each.getValue() == Affiliation.OWNER && mayCreate.test(each.getKey()))
                .map(each -> Jid.of(each.getKey()))
                .findFirst()
                .orElse(address);
        RoomMemoryQuotaCalculator.setCreator(change, address, creator);
        nicknames.forEach((user, nickname) -> reserved.reserve(change, address, user, nickname));
        banReasons.forEach((user, reason) -> reasons.set(change, address, user.toString(), reason));
        return tables.commit(change.build());
    }

    /** Stores an encoded vCard, unless the room has a vCard. */
    public CompletionStage<Tables.Outcome> addVCard(BareJid address, byte[] row) {
        return tables.commit(Change.of()
                .require(new Precondition.Exists(RoomStore.ROOMS, address.toString()))
                .put(VCARDS, address.toString(), row, Change.ABSENT)
                .build());
    }

    /** Returns the reserved nicknames, by bare JID. */
    public Map<String, String> nicknames(BareJid address) {
        Map<String, String> nicknames = new TreeMap<>();
        for (Row row : tables.rows(ReservedNicknames.TABLE, address + "/")) {
            Jid user = Jid.of(row.key().substring(row.key().indexOf('/') + 1));
            nicknames.put(user.toString(), Objects.requireNonNullElse(reserved.of(address, user), ""));
        }
        return nicknames;
    }

    /** Returns the reasons for the room's bans, by bare JID or domain. */
    public Map<String, String> banReasons(BareJid address, Room room) {
        Map<String, String> found = new TreeMap<>();
        room.affiliations().forEach((jid, affiliation) -> {
            String reason = affiliation == Affiliation.OUTCAST ? reasons.of(address, jid) : null;
            if (reason != null) {
                found.put(jid, reason);
            }
        });
        return found;
    }

    /**
     * Returns the store operation that imports a message into the room's archive. Elements that only a room may add,
     * and that the previous server added, are removed.
     *
     * @param senderHidden whether only moderators may see the sender, even in a non-anonymous room
     */
    public static StoreOperation.Import archived(
            Tables tables,
            BareJid address,
            Room room,
            String id,
            Instant time,
            @Nullable Jid sender,
            boolean senderHidden,
            Message message) {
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
                isTombstone(message) ? tombstone(message) : MucElements.sanitizedContent(message),
                time.toEpochMilli());
        HistoryEntry entry = new HistoryEntry(
                event, sender == null ? "" : sender.toString(), room.config().nonAnonymous() && !senderHidden, null);
        return new StoreOperation.Import(
                RoomArchive.entryOf(address.toString(), room, entry), id, time.toEpochMilli(), entry.encodeRecord());
    }

    private static boolean isTombstone(Message message) {
        return message.child("body", Namespaces.CLIENT) == null && message.child("retracted", RETRACT) != null;
    }

    /** Returns the elements that mark a message as retracted (XEP-0424), which would otherwise be removed as forgeries. */
    private static byte[] tombstone(Message message) {
        return Payload.of(message.children().stream()
                        .filter(child ->
                                child.name().equals("retracted") || child.name().equals("moderated"))
                        .toArray(Element[]::new))
                .bytes();
    }
}
