package org.trestle.migration.xep0227;

import java.io.IOException;
import org.trestle.feature.imports.ImportedGroup;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.TrackedElement;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** Writes and reads the {@code <group>} elements with which an export extends XEP-0227. */
public final class GroupElements {
    private static final String NAMESPACE = Xep0227Source.EXTENSION;

    private GroupElements() {}

    public static Element of(ImportedGroup group) {
        Element.Builder element = Element.of("group", NAMESPACE)
                .attribute("name", group.name())
                .attribute("description", group.description())
                .attribute("shared-roster", Boolean.toString(group.sharedRoster()));
        group.members().forEach(member -> element.child("member", member));
        RoomElements.addByJid(element, "affiliation", group.rooms());
        return element.build();
    }

    static void read(XmlFile file, ImportSink sink) throws IOException, ConsoleException {
        TrackedElement group = new TrackedElement(file.element());
        sink.consume(
                Xep0227Source.KIND,
                () -> "the group " + group.attribute("name"),
                group,
                () -> sink.group(new ImportedGroup(
                        group.required("name"),
                        group.attributeOr("description", ""),
                        group.flag("shared-roster"),
                        group.children("member", NAMESPACE).stream()
                                .map(TrackedElement::text)
                                .toList(),
                        null,
                        RoomElements.byJid(group, "affiliation"))));
    }
}
