package org.trestle.migration.xep0227;

import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.trestle.feature.imports.ImportedRoom;
import org.trestle.feature.imports.ImportedRoomMessage;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.TrackedElement;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Writes and reads the {@code <room>} elements with which an export extends XEP-0227. A room contains one {@code <settings>}
 * element and then an {@code <archived>} element for each message, so that its archive can be streamed.
 */
public final class RoomElements {
    private static final String NAMESPACE = Xep0227Source.EXTENSION;

    private RoomElements() {}

    public static Element settings(ImportedRoom room) {
        RoomConfig config = room.config();
        Element.Builder settings = Element.of("settings", NAMESPACE)
                .attribute("listed", Boolean.toString(config.listed()))
                .attribute("members-only", Boolean.toString(config.membersOnly()))
                .attribute("moderated", Boolean.toString(config.moderated()))
                .attribute("non-anonymous", Boolean.toString(config.nonAnonymous()))
                .attribute("allow-invites", Boolean.toString(config.allowInvites()))
                .attribute("allow-subject-change", Boolean.toString(config.allowSubjectChange()))
                .attribute("max-occupants", Integer.toString(config.maxOccupants()))
                .attribute("history-length", Integer.toString(config.historyLength()))
                .attribute("private-messages", room.privacy().privateMessages())
                .attribute("presence-broadcast", String.join(" ", room.privacy().broadcastRoles()))
                .attribute("member-list", String.join(" ", room.privacy().memberListReaders()))
                .attribute("archived", Boolean.toString(room.archived()))
                .child("name", config.name())
                .child("description", config.description())
                .child("language", config.language())
                .child("password", config.password());
        addByJid(settings, "affiliation", room.affiliations());
        addByJid(settings, "nickname", room.nicknames());
        addByJid(settings, "ban-reason", room.banReasons());
        ImportedRoom.Subject subject = room.subject();
        if (subject != null) {
            Element.Builder element = Element.of("subject", NAMESPACE)
                    .attribute("author", subject.author())
                    .attribute("time", subject.time().toString());
            subject.content().forEach(element::child);
            settings.child(element.build());
        }
        return settings.child(room.vCard()).build();
    }

    static void addByJid(Element.Builder parent, String name, Map<String, String> values) {
        values.forEach((jid, value) -> parent.child(
                Element.of(name, NAMESPACE).attribute("jid", jid).text(value).build()));
    }

    public static Element archived(ImportedRoomMessage message) {
        return Element.of("archived", NAMESPACE)
                .attribute("id", message.id())
                .attribute("time", message.time().toString())
                .attribute("nickname", message.nickname())
                .attribute("sender", Objects.toString(message.sender(), null))
                .attribute("sender-hidden", Boolean.toString(message.senderHidden()))
                .child(message.message())
                .build();
    }

    static void readSettings(XmlFile file, ImportSink sink) throws IOException, ConsoleException {
        TrackedElement room = new TrackedElement(file.tag());
        String name = "the room " + room.attribute("jid");
        sink.consume(Xep0227Source.KIND, () -> name, room, () -> {});
        if (!file.nextChild(file.depth()) || !file.tag().is("settings", NAMESPACE)) {
            sink.skipped(name, "its first child must be <settings>");
            return;
        }
        TrackedElement settings = new TrackedElement(file.element());
        sink.consume(Xep0227Source.KIND, () -> name, settings, () -> sink.room(room(room, settings)));
    }

    private static ImportedRoom room(TrackedElement room, TrackedElement settings) {
        Function<String, String> text =
                name -> settings.requiredChild(name, NAMESPACE).text();
        TrackedElement subject = settings.child("subject", NAMESPACE);
        TrackedElement vCard = settings.child("vCard", "vcard-temp");
        // The arguments are evaluated in order, so the last one sees what the others have left unread.
        return new ImportedRoom(
                BareJid.of(room.required("jid")),
                new RoomConfig(
                        text.apply("name"),
                        text.apply("description"),
                        text.apply("language"),
                        true,
                        settings.flag("listed"),
                        settings.flag("members-only"),
                        settings.flag("moderated"),
                        settings.flag("non-anonymous"),
                        settings.flag("allow-invites"),
                        settings.flag("allow-subject-change"),
                        text.apply("password"),
                        Integer.parseInt(settings.required("max-occupants")),
                        Integer.parseInt(settings.required("history-length"))),
                new RoomPrivacySettings(
                        settings.required("private-messages"),
                        words(settings.required("presence-broadcast")),
                        words(settings.required("member-list"))),
                settings.flag("archived"),
                byJid(settings, "affiliation"),
                byJid(settings, "nickname"),
                byJid(settings, "ban-reason"),
                subject == null
                        ? null
                        : new ImportedRoom.Subject(
                                subject.required("author"),
                                subject.children().stream()
                                        .map(TrackedElement::whole)
                                        .toList(),
                                Instant.parse(subject.required("time"))),
                vCard == null ? null : vCard.whole(),
                settings.hasUnreadExcept(Set.of()) || room.hasUnreadExcept(Set.of()));
    }

    private static List<String> words(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(" "));
    }

    static Map<String, String> byJid(TrackedElement parent, String name) {
        Map<String, String> values = new LinkedHashMap<>();
        parent.children(name, NAMESPACE).forEach(child -> values.put(child.required("jid"), child.text()));
        return values;
    }

    static void readArchive(XmlFile file, ImportSink sink) throws IOException, ConsoleException {
        Element room = file.tag();
        int depth = file.depth();
        // The first pass has read the first child.
        if (!file.nextChild(depth)) {
            return;
        }
        while (file.nextChild(depth)) {
            TrackedElement archived = new TrackedElement(file.element());
            sink.consume(Xep0227Source.KIND, file::position, archived, () -> {
                String sender = archived.attribute("sender");
                sink.roomMessage(
                        BareJid.of(ImportXmlElements.required(room, "jid")),
                        new ImportedRoomMessage(
                                archived.required("id"),
                                Instant.parse(archived.required("time")),
                                archived.required("nickname"),
                                sender == null ? null : Jid.of(sender),
                                archived.flag("sender-hidden"),
                                archived.requiredChild("message", Namespaces.CLIENT)
                                        .whole()));
            });
        }
    }
}
