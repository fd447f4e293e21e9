package org.trestle.operations.migration;

import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.maintenance.PersistentRoomImporter;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.MucServiceDomains;
import org.trestle.feature.muc.vcard.VCardFeature;
import org.trestle.operations.migration.source.ImportedRoom;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.StoreOperation;

/** Creates the imported rooms, and converts their messages. A room that exists keeps its settings. */
final class RoomImport {
    private static final int MAX_SUBJECT_CHARS = 16 * 1024;

    private final PersistentRoomImporter transfer;
    private final Tables tables;
    private final Set<String> services;
    private final MigrationReport report;
    private final boolean dryRun;

    /** The imported rooms by address. Their affiliations are not kept here. */
    private final Map<BareJid, Room> rooms = new HashMap<>();

    RoomImport(MigrationDependencies node, MigrationReport report, boolean dryRun) {
        this.transfer = node.rooms();
        this.tables = node.cluster().tables();
        this.services =
                MucServiceDomains.all(node.cluster().tables(), node.settings().domainNames());
        this.report = report;
        this.dryRun = dryRun;
    }

    void add(ImportedRoom imported) throws ConsoleException {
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
        } else if (isSameRoom(room, imported)) {
            report.alreadyPresent();
        } else {
            throw new IllegalArgumentException(
                    "a temporary room, or one with other owners, already has the address " + address);
        }
        rooms.put(address, room.with(List.copyOf(room.affiliations().keySet()), Affiliation.NONE));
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
            if (jid == null || affiliation == null) {
                report.skipped(
                        "the affiliation of " + address + " with " + imported.address(),
                        "the address or the affiliation is not valid");
            } else if (affiliation != Affiliation.NONE) {
                affiliations.put(jid.bare().toString(), affiliation);
            }
        });
        Room room = transfer.newRoom(imported.config(), imported.privacy(), imported.archived(), affiliations);
        if (imported.subject().isEmpty()) {
            return room;
        }
        if (imported.subject().length() > MAX_SUBJECT_CHARS || !XmlWriter.isLegal(imported.subject())) {
            report.skipped("the subject of " + imported.address(), "it is too long or has a control character");
            return room;
        }
        Payload subject = Payload.of(Element.of("subject", Namespaces.CLIENT)
                .text(imported.subject())
                .build());
        String author = Jid.parse(imported.address() + "/" + imported.subjectAuthor()) instanceof FullJid occupant
                ? occupant.resource()
                : "";
        return room.with(new Room.Subject(author, subject.bytes(), 0));
    }

    private void create(ImportedRoom imported, Room room) throws ConsoleException {
        Map<Jid, String> nicknames = new HashMap<>();
        imported.nicknames().forEach((user, nickname) -> nicknames.put(Jid.of(user), nickname));
        byte[] vCard = null;
        try {
            Element element = imported.vCard();
            vCard = element == null ? null : VCardFeature.encode(element);
        } catch (RoomException refused) {
            report.skipped("the vCard of " + imported.address(), String.valueOf(refused.getMessage()));
        }
        if (!dryRun
                && !Await.done(transfer.create(imported.address(), room, nicknames, vCard), Await.CHANGE_TIMEOUT)
                        .applied()) {
            throw new IllegalArgumentException("a user has just created a room at " + imported.address());
        }
    }

    boolean contains(BareJid address) {
        return rooms.containsKey(address);
    }

    StoreOperation.Import message(
            BareJid address, String id, Instant time, String nickname, @Nullable Jid sender, Element element) {
        Jid from = nickname.isEmpty() ? address : Jid.of(address + "/" + nickname);
        return PersistentRoomImporter.archived(
                tables,
                address,
                Objects.requireNonNull(rooms.get(address)),
                id,
                time,
                sender,
                MessageElementConverter.message(element, from, address));
    }
}
