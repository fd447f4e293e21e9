package org.trestle.migration;

import java.io.IOException;
import java.io.Writer;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.admin.backup.ArchivePager;
import org.trestle.cluster.api.Row;
import org.trestle.feature.imports.ImportedRoom;
import org.trestle.feature.imports.ImportedRoomMessage;
import org.trestle.feature.imports.MessageElementConverter;
import org.trestle.feature.imports.MigratedRecordType;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.feature.muc.maintenance.PersistentRoomImporter;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.occupantid.OccupantIds;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.muc.vcard.VCardFeature;
import org.trestle.migration.xep0227.RoomElements;
import org.trestle.migration.xep0227.Xep0227Source;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveRecord;

/** Writes the persistent rooms with their archives. It holds one room and one page of its archive in memory. */
final class RoomExport {
    private final MigrationDependencies services;
    private final MigrationReport report;
    private final Writer out;
    private final PersistentRoomImporter rooms;

    RoomExport(MigrationDependencies services, MigrationReport report, Writer out) {
        this.services = services;
        this.report = report;
        this.out = out;
        this.rooms = services.rooms();
    }

    void run() throws IOException, ConsoleException {
        for (Row row : services.cluster().tables().rows(RoomStore.ROOMS)) {
            BareJid address = BareJid.of(row.key());
            Room room = Room.decode(row);
            if (!room.config().persistent() || room.locked()) {
                report.leftOut("rooms", "temporary rooms");
                continue;
            }
            out.write("<room" + XmlWriter.attribute("xmlns", Xep0227Source.EXTENSION)
                    + XmlWriter.attribute("jid", address.toString()) + ">\n");
            write(RoomElements.settings(describe(address, services.groups().withoutGroups(address, room))));
            archive(address, room);
            out.write("</room>\n");
            report.add(MigratedRecordType.ROOMS, 1);
            report.leftOut("rooms", "occupant IDs");
        }
    }

    private ImportedRoom describe(BareJid address, Room room) {
        Map<String, String> affiliations = new LinkedHashMap<>();
        room.affiliations().forEach((jid, affiliation) -> affiliations.put(jid, affiliation.value()));
        Room.Subject subject = room.subject();
        Element vCard = VCardFeature.read(services.cluster().tables(), address);
        report.add(MigratedRecordType.VCARDS, vCard == null ? 0 : 1);
        return new ImportedRoom(
                address,
                room.config(),
                room.privacy(),
                room.archived(),
                affiliations,
                rooms.nicknames(address),
                rooms.banReasons(address, room),
                subject == null
                        ? null
                        : new ImportedRoom.Subject(
                                subject.nick(),
                                Payload.of(subject.content()).elements().stream()
                                        .filter(child -> !child.namespace().equals(OccupantIds.NAMESPACE))
                                        .toList(),
                                Instant.ofEpochMilli(subject.at())),
                vCard,
                false);
    }

    private void archive(BareJid address, Room room) throws IOException, ConsoleException {
        ArchivePager pages = new ArchivePager(services.store(), RoomArchive.nameOf(address.toString(), room));
        for (List<ArchiveRecord> page = pages.next(); !page.isEmpty(); page = pages.next()) {
            for (ArchiveRecord record : page) {
                write(RoomElements.archived(message(record)));
            }
            report.add(MigratedRecordType.ROOM_MESSAGES, page.size());
            report.progress();
        }
    }

    private static ImportedRoomMessage message(ArchiveRecord record) {
        HistoryEntry entry = HistoryEntry.decode(record.payload());
        RoomEvent.GroupMessage event = entry.message();
        Message message = new Message(
                Message.Type.GROUPCHAT,
                null,
                null,
                event.id().isEmpty() ? null : event.id(),
                event.lang().isEmpty() ? null : event.lang(),
                Payload.of(event.content()));
        return new ImportedRoomMessage(
                record.id(),
                Instant.ofEpochMilli(record.time()),
                event.nick(),
                entry.sender().isEmpty() ? null : Jid.of(entry.sender()),
                !entry.nonAnonymous(),
                MessageElementConverter.element(message));
    }

    private void write(Element element) throws IOException {
        out.write(XmlWriter.text(element, Xep0227Source.EXTENSION));
        out.write('\n');
    }
}
