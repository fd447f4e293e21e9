package org.trestle.feature.muc.imports;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.feature.groups.GroupImportExport;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedRoom;
import org.trestle.feature.imports.ImportedRoomMessage;
import org.trestle.feature.imports.MessageElementConverter;
import org.trestle.feature.imports.MigratedRecordType;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.feature.muc.maintenance.PersistentRoomImporter;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.vcard.VCardFeature;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.StoreOperation;

/**
 * Creates the imported rooms, and converts their messages. A room that exists keeps its settings.
 *
 * <p>What cannot be kept becomes stricter. An unknown option or value, or a CAPTCHA, makes the room members-only, and
 * muted users make it moderated. An unknown affiliation is a ban. A new room archives only if it did before, and
 * imported messages are not sent as history.
 */
public final class RoomImport {
    private static final int MAX_SUBJECT_BYTES = 64 * 1024;

    private final PersistentRoomImporter transfer;
    private final Tables tables;
    private final Set<String> services;
    private final MigrationReport report;
    private final ImportMemory memory;
    private final boolean dryRun;
    private final boolean ignoreUnknown;
    private final GroupImportExport groups;
    private final Predicate<String> isLasting;

    /** The imported rooms by address. Their affiliations are not kept here. */
    private final Map<BareJid, Room> rooms = new HashMap<>();

    public RoomImport(
            MigrationDependencies node,
            MigrationReport report,
            ImportMemory memory,
            boolean dryRun,
            boolean ignoreUnknown) {
        this.memory = memory;
        this.transfer = node.rooms();
        this.tables = node.cluster().tables();
        this.services =
                MucServiceDomains.all(node.cluster().tables(), node.settings().domainNames());
        this.report = report;
        this.dryRun = dryRun;
        this.ignoreUnknown = ignoreUnknown;
        this.groups = node.groups();
        this.isLasting = jid -> !node.accounts().isTemporary(jid);
    }

    public void add(ImportedRoom imported) throws ConsoleException {
        BareJid address = imported.address();
        if (!services.contains(address.domain())) {
            throw new IllegalArgumentException("this cluster has no rooms at " + address.domain()
                    + "; run \"xmpp muc add " + address.domain() + "\" first");
        }
        Room room = transfer.find(address);
        if (room == null) {
            room = convert(imported);
            create(imported, room);
            report.add(MigratedRecordType.ROOMS, 1);
        } else if (isSameRoom(groups.withoutGroups(address, room), imported)) {
            report.alreadyPresent();
        } else {
            throw new IllegalArgumentException(
                    "a temporary room, or one with other owners, already has the address " + address);
        }
        RoomConfig config = room.config();
        Room.Subject subject = room.subject();
        memory.retain(
                ImportMemory.OBJECT_BYTES + (subject == null ? 0L : subject.content().length),
                address.toString(),
                config.name(),
                config.description(),
                config.password());
        rooms.put(address, room.with(List.copyOf(room.affiliations().keySet()), Affiliation.NONE));
        Element vCard = imported.vCard();
        if (vCard != null) {
            addVCard(address, vCard);
        }
    }

    /**
     * Returns whether an existing room is the room being imported, judged by its persistence and its owners. This keeps
     * the archive of a private room out of an unrelated room that somebody else has created at the same address.
     */
    private static boolean isSameRoom(Room room, ImportedRoom imported) {
        List<String> owners = imported.affiliations().entrySet().stream()
                .filter(each -> each.getValue().equals("owner"))
                .map(Map.Entry::getKey)
                .toList();
        return room.config().persistent()
                && (owners.isEmpty()
                        ? !room.affiliations().containsValue(Affiliation.OWNER)
                        : owners.stream().anyMatch(owner -> room.affiliation(Jid.of(owner)) == Affiliation.OWNER));
    }

    private Room convert(ImportedRoom imported) {
        Map<String, Affiliation> affiliations = new LinkedHashMap<>();
        imported.affiliations().forEach((address, name) -> {
            Jid jid = Jid.parse(address);
            Affiliation affiliation = Affiliation.of(name);
            String what = "the affiliation " + name + " of " + address + " with " + imported.address();
            if (jid == null) {
                report.skipped(what, "the address is not valid");
            } else if (affiliation == null) {
                report.skipped(what, "it is unknown, so the user is banned");
                affiliations.put(jid.bare().toString(), Affiliation.OUTCAST);
            } else if (affiliation != Affiliation.NONE) {
                affiliations.put(jid.bare().toString(), affiliation);
            }
        });
        Room room = transfer.newRoom(config(imported), imported.privacy(), imported.archived(), affiliations);
        ImportedRoom.Subject subject = imported.subject();
        if (subject == null) {
            return room;
        }
        Payload content = Payload.of(subject.content().toArray(Element[]::new));
        if (content.bytes().length > MAX_SUBJECT_BYTES
                || !subject.content().stream().map(Element::text).allMatch(XmlWriter::isLegal)) {
            report.skipped("the subject of " + imported.address(), "it is too long or has a control character");
            return room;
        }
        subject.content().forEach(MessageElementConverter::checkedXml);
        String author = Jid.parse(imported.address() + "/" + subject.author()) instanceof FullJid occupant
                ? occupant.resource()
                : "";
        return room.with(
                new Room.Subject(author, content.bytes(), subject.time().toEpochMilli()));
    }

    private RoomConfig config(ImportedRoom imported) {
        RoomConfig config = imported.config();
        boolean close = imported.hasUnknownSettings() && !ignoreUnknown && !config.membersOnly();
        if (close) {
            report.skipped(
                    "a setting of " + imported.address(),
                    "it is unknown and may be a restriction, so only members may enter; an owner can open the room, and --ignore-unknown avoids this");
        }
        if (config.historyLength() > RoomConfig.MAX_HISTORY_MESSAGES) {
            report.skipped(
                    "the history length " + config.historyLength() + " of " + imported.address(),
                    "the maximum of " + RoomConfig.MAX_HISTORY_MESSAGES + " is used");
        }
        return new RoomConfig(
                config.name(),
                config.description(),
                config.language(),
                config.persistent(),
                config.listed(),
                config.membersOnly() || close,
                config.moderated(),
                config.nonAnonymous(),
                config.allowInvites() && !close,
                config.allowSubjectChange(),
                config.password(),
                config.maxOccupants(),
                Math.min(config.historyLength(), RoomConfig.MAX_HISTORY_MESSAGES));
    }

    private void create(ImportedRoom imported, Room room) throws ConsoleException {
        Map<Jid, String> nicknames = byJid(imported, "the nickname", imported.nicknames());
        Map<Jid, String> banReasons = byJid(imported, "the reason for the ban", imported.banReasons());
        if (!dryRun
                && !Await.done(
                                transfer.create(imported.address(), room, isLasting, nicknames, banReasons),
                                Await.CHANGE_TIMEOUT)
                        .applied()) {
            throw new IllegalArgumentException("a user has just created a room at " + imported.address());
        }
    }

    private Map<Jid, String> byJid(ImportedRoom room, String what, Map<String, String> values) {
        Map<Jid, String> valid = new HashMap<>();
        values.forEach((user, value) -> {
            Jid jid = Jid.parse(user);
            if (jid == null || !XmlWriter.isLegal(value)) {
                report.skipped(what + " of " + user + " in " + room.address(), "it or the address is not valid");
            } else {
                valid.put(jid.bare(), value);
            }
        });
        return valid;
    }

    /** Gives an imported room its vCard, unless it has one. */
    public void addVCard(BareJid address, Element vCard) throws ConsoleException {
        try {
            MessageElementConverter.checkedXml(vCard);
            byte[] row = VCardFeature.encode(vCard);
            if (VCardFeature.read(tables, address) != null) {
                report.alreadyPresent();
            } else if (dryRun
                    || Await.done(transfer.addVCard(address, row), Await.CHANGE_TIMEOUT)
                            .applied()) {
                report.add(MigratedRecordType.VCARDS, 1);
            }
        } catch (RoomException | IllegalArgumentException refused) {
            report.skipped("the vCard of " + address, String.valueOf(refused.getMessage()));
        }
    }

    public boolean contains(BareJid address) {
        return rooms.containsKey(address);
    }

    public StoreOperation.Import message(BareJid address, ImportedRoomMessage message) {
        Jid from = message.nickname().isEmpty() ? address : Jid.of(address + "/" + message.nickname());
        return PersistentRoomImporter.archived(
                tables,
                address,
                Objects.requireNonNull(rooms.get(address)),
                message.id(),
                message.time(),
                message.sender(),
                message.senderHidden(),
                MessageElementConverter.message(message.message(), from, address));
    }
}
