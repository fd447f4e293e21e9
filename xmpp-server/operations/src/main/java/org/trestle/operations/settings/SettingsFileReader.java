package org.trestle.operations.settings;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Field;
import org.trestle.admin.capability.SettingsSection.Shape;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.HoconValue;
import org.trestle.runtime.config.SpellingSuggestions;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.UnusableFileException;

/** Reads a settings file and the secrets that it refers to, and checks each name and value against the declarations. */
final class SettingsFileReader {
    private static final int MAX_REFERENCED_BYTES = 16 << 20;
    private static final String REFERENCE_FORMS = "{ file = PATH } or { env = NAME }";

    /** A section that the file has, with its entries by name. */
    record DeclaredSection(int line, Map<String, DeclaredEntry> entries) {}

    private final ConsoleRequest request;
    private final String file;
    private final Mistakes mistakes;
    private long referencedBytes;

    SettingsFileReader(ConsoleRequest request, Mistakes mistakes) {
        this.request = request;
        this.file = request.argument(0);
        this.mistakes = mistakes;
    }

    /** Returns the name of the request's file for messages. */
    static String nameOf(ConsoleRequest request) {
        if (request.caller() != null) {
            return "the file";
        }
        return request.argument(0).equals("-") ? "standard input" : request.argument(0);
    }

    Map<String, DeclaredSection> read(List<SettingsSection<?>> sections) throws ConsoleException, IOException {
        Map<String, HoconValue> members;
        try {
            members = HoconValue.parse(nameOf(request), content()).members();
        } catch (ConfigurationException invalid) {
            throw new ConsoleException(invalid.getMessage() + "; nothing was changed", invalid);
        }
        if (members.isEmpty()) {
            throw new ConsoleException(
                    nameOf(request) + " has no settings; \"settings export\" prints the present ones");
        }
        Map<String, DeclaredSection> declared = new HashMap<>();
        for (SettingsSection<?> section : sections) {
            HoconValue value = members.remove(section.name());
            if (value != null) {
                declared.put(section.name(), new DeclaredSection(value.line(), entries(section, value)));
            }
        }
        List<String> known = sections.stream().map(SettingsSection::name).toList();
        members.forEach((name, value) -> mistakes.add(
                value.line(),
                name,
                unknown(
                        name,
                        known,
                        name.equals("trestle")
                                ? "the options of a node belong in trestle.conf"
                                : "\"settings export\" shows all settings")));
        return declared;
    }

    /** Only a file that is too large for one transfer is streamed, because a pipe cannot be. */
    private byte[] content() throws ConsoleException, IOException {
        try {
            return request.terminal().file(file);
        } catch (ConsoleException unreadable) {
            if (file.equals("-")) {
                throw unreadable;
            }
            try (InputStream in = request.terminal().open(file)) {
                return in.readNBytes(HoconValue.maxBytes() + 1);
            } catch (ConsoleException | UnusableFileException failure) {
                unreadable.addSuppressed(failure);
                throw unreadable;
            }
        }
    }

    private String unknown(String name, Collection<String> known, String advice) {
        List<String> similar = mistakes.showsNext() ? SpellingSuggestions.similar(name, known) : List.of();
        return "there is no such setting; "
                + (similar.isEmpty() ? advice : "did you mean " + SpellingSuggestions.alternatives(similar) + "?");
    }

    private Map<String, DeclaredEntry> entries(SettingsSection<?> section, HoconValue value) throws IOException {
        Map<String, DeclaredEntry> entries = new LinkedHashMap<>();
        if (section.shape() == Shape.VALUE) {
            entries.put("", entry(section, "", value.line(), Map.of(section.name(), value)));
        } else if (!value.isSection()) {
            mistakes.add(value.line(), section.name(), "expected a section in braces");
        } else if (section.shape() == Shape.NAMED) {
            for (Map.Entry<String, HoconValue> member : value.members().entrySet()) {
                HoconValue fields = member.getValue();
                mistakes.check(fields.line(), () -> SettingsFileWriter.path(section, member.getKey()), () -> {
                    if (!fields.isSection() || member.getKey().isBlank()) {
                        throw new ConsoleException("expected a name, followed by its fields in braces");
                    }
                    String name = section.keyType().parser().parse(member.getKey());
                    DeclaredEntry earlier = entries.put(
                            section.keyType().identity().parse(name),
                            entry(section, name, fields.line(), fields.members()));
                    if (earlier != null) {
                        throw new ConsoleException("line " + earlier.line() + " has the same name in another spelling");
                    }
                });
            }
        } else if (!value.members().isEmpty()) {
            entries.put("", entry(section, "", value.line(), value.members()));
        }
        return entries;
    }

    private DeclaredEntry entry(SettingsSection<?> section, String name, int line, Map<String, HoconValue> members)
            throws IOException {
        DeclaredEntry entry = new DeclaredEntry(name, line);
        for (Map.Entry<String, HoconValue> member : members.entrySet()) {
            Field<?> field = section.fields().get(member.getKey());
            HoconValue value = member.getValue();
            Supplier<String> path = () -> SettingsFileWriter.path(section, name, member.getKey());
            if (field == null) {
                mistakes.add(
                        value.line(),
                        path.get(),
                        unknown(
                                member.getKey(),
                                section.fields().keySet(),
                                value.isSection() && section.shape() == Shape.NAMED
                                        ? "enclose a name with dots in double quotes"
                                        : "the fields are "
                                                + String.join(
                                                        ", ", section.fields().keySet())));
            } else {
                entry.lines().put(field.name(), value.line());
                mistakes.check(value.line(), path, () -> readField(entry, field, value, path));
            }
        }
        return entry.compact();
    }

    private void readField(DeclaredEntry entry, Field<?> field, HoconValue value, Supplier<String> path)
            throws ConsoleException, IOException {
        SettingType type = field.type();
        if (value.isSection() && type.is(Trait.REFERENCE)) {
            readReference(entry, field, value.members());
            return;
        }
        Set<String> items = new LinkedHashSet<>();
        if (value.isList() && type.is(Trait.LIST)) {
            for (HoconValue item : value.items()) {
                mistakes.check(item.line(), path, () -> items.add(item(type, item)));
            }
        } else if (value.members().keySet().equals(Set.of("text"))) {
            items.add(item(type, value.members().values().iterator().next()));
        } else if (!isUnset(type, value)) {
            items.add(item(type, value));
        }
        entry.values().put(field.name(), List.copyOf(items));
    }

    private static boolean isUnset(SettingType type, HoconValue value) {
        return !value.isSection() && !value.isList() && type.isClearedBy(value.text());
    }

    private static String item(SettingType type, HoconValue value) throws ConsoleException {
        if (!type.is(Trait.INLINE)) {
            throw new ConsoleException("a " + type.description() + " must be given as " + REFERENCE_FORMS);
        }
        if (value.text().isEmpty()) {
            throw new ConsoleException("expected one value (" + type.description() + ")");
        }
        // The parser of any other type would refuse a value that has lost a part.
        boolean acceptsAnyText = type.is(Trait.PROSE) || type.parser().equals(SettingType.TEXT.parser());
        String ambiguity = acceptsAnyText ? value.ambiguity(type.is(Trait.PROSE)) : null;
        if (ambiguity != null) {
            throw new ConsoleException(ambiguity);
        }
        return type.parser().parse(value.text());
    }

    private void readReference(DeclaredEntry entry, Field<?> field, Map<String, HoconValue> reference)
            throws ConsoleException, IOException {
        HoconValue optional = reference.remove("optional");
        boolean isOptional = optional != null
                && Boolean.parseBoolean(SettingType.FLAG.parser().parse(optional.text()));
        boolean isFile = reference.containsKey("file");
        HoconValue source = reference.get(isFile ? "file" : "env");
        if (source == null
                || reference.size() > 1
                || source.text().isEmpty()
                || source.text().indexOf('\0') >= 0) {
            throw new ConsoleException("expected " + REFERENCE_FORMS);
        }
        byte[] content;
        try {
            content = load(isFile, source.text());
        } catch (ConsoleException unreadable) {
            if (!isOptional) {
                throw unreadable;
            }
            entry.unread().put(field.name(), String.valueOf(unreadable.getMessage()));
            return;
        }
        referencedBytes += content.length;
        if (referencedBytes > MAX_REFERENCED_BYTES) {
            throw new ConsoleException(
                    "the referenced files have more than " + (MAX_REFERENCED_BYTES >> 20) + " MiB in total");
        }
        SecretFileParser.Reading reading = field.type().is(Trait.CONTENT)
                ? SecretFileParser.Reading.unambiguous(SettingType.content(content))
                : SecretFileParser.read(content, "secret", source.text());
        try {
            entry.values().put(field.name(), List.of(field.type().parser().parse(reading.secret())));
        } catch (ConsoleException | RuntimeException invalid) {
            // An invalid secret cannot be in use, and an objection names the cause better.
            reading.requireUnambiguous();
            throw invalid;
        }
        if (reading.objection() != null && !field.type().is(Trait.URL)) {
            entry.objections().put(field.name(), reading.objection());
        }
    }

    /** Asks the operator's own process. The path always has a slash, because a plain name could select a file in the node's pki directory. */
    private byte[] load(boolean isFile, String source) throws ConsoleException, IOException {
        if (request.caller() != null) {
            throw new ConsoleException(
                    "this file refers to another file or a variable, which cannot be read over SSH or HTTPS; run the command in a shell on a node");
        }
        if (!isFile) {
            return request.terminal().variable(source).getBytes(StandardCharsets.UTF_8);
        }
        String directory = file.contains("/") ? file.substring(0, file.lastIndexOf('/') + 1) : "./";
        return request.terminal().file(source.startsWith("/") ? source : directory + source);
    }
}
