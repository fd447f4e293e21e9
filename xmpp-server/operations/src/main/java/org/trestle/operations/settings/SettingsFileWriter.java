package org.trestle.operations.settings;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Field;
import org.trestle.admin.capability.SettingsSection.Shape;
import org.trestle.admin.capability.SettingsSection.View;

/** Writes the settings of a cluster as HOCON. Equal settings give equal texts, which contain no secret. */
final class SettingsFileWriter {
    private static final Pattern PLAIN_NAME = Pattern.compile("(?!include|true|false|null)[A-Za-z][A-Za-z0-9_-]*");
    private static final Pattern PLAIN_VALUE = Pattern.compile("true|false|0|[1-9][0-9]{0,8}");
    private static final Pattern ESCAPED = Pattern.compile("[\"\\\\\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}\\x{fffd}]");

    private final NodeContext node;
    private final boolean maySeeSecrets;

    /** The entries that the sections written so far name, by section. */
    private final Map<String, Set<String>> named = new HashMap<>();

    private SettingsFileWriter(NodeContext node, boolean maySeeSecrets) {
        this.maySeeSecrets = maySeeSecrets;
        this.node = node;
    }

    static String export(List<SettingsSection<?>> sections, NodeContext node, boolean maySeeSecrets) {
        SettingsFileWriter writer = new SettingsFileWriter(node, maySeeSecrets);
        Deque<String> texts = new ArrayDeque<>();
        // A section names only entries of earlier ones, which must then be exported too.
        for (int i = sections.size() - 1; i >= 0; i--) {
            texts.addFirst(writer.section(sections.get(i)));
        }
        return String.join("", texts);
    }

    private <T> String section(SettingsSection<T> section) {
        View<T> view = section.read(node);
        Set<String> names = new TreeSet<>(view.names().get());
        names.addAll(named.getOrDefault(section.name(), Set.of()));
        StringBuilder text = new StringBuilder();
        for (String name : names) {
            T stored = view.finder().of(name);
            if (stored != null && !maySeeSecrets && section.access().isSecret(stored)) {
                // If only this entry were omitted, --prune would delete it.
                return "# The section " + section.name() + " is omitted, because its values give access.\n";
            }
            if (stored != null) {
                String fields = fields(section, name, stored);
                text.append(section.shape() == Shape.NAMED ? block(key(name), fields) : fields);
            }
        }
        return section.shape() == Shape.VALUE ? text.toString() : block(section.name(), text.toString());
    }

    private static String block(String name, String content) {
        return name + (content.isEmpty() ? " {}\n" : " {\n" + content.indent(2) + "}\n");
    }

    private <T> String fields(SettingsSection<T> section, String name, T stored) {
        StringBuilder text = new StringBuilder();
        for (Field<T> field : section.fields().values()) {
            SettingType type = field.type();
            List<String> value = field.valueIn(stored);
            if (type.target() != null) {
                named.computeIfAbsent(type.target(), target -> new HashSet<>()).addAll(value);
            }
            if (type.is(Trait.HIDDEN) && !value.isEmpty()) {
                String file = "secrets/" + section.name()
                        + (name.isEmpty() ? "" : "." + URLEncoder.encode(name, StandardCharsets.UTF_8)) + "."
                        + field.name();
                text.append(field.name() + " { file = " + quoted(file) + ", optional = true }\n");
            } else if (value.size() > 1) {
                text.append(value.stream()
                        .map(item -> "  " + quoted(item) + "\n")
                        .collect(Collectors.joining("", field.name() + " = [\n", "]\n")));
            } else if (!value.isEmpty() || type.unset() != null) {
                text.append(field.name() + " = " + value(type, value) + "\n");
            }
        }
        return text.toString();
    }

    /** Returns a value on one line. */
    static String value(SettingType type, List<String> items) {
        if (type.is(Trait.LIST)) {
            return items.stream().map(SettingsFileWriter::quoted).collect(Collectors.joining(", ", "[", "]"));
        }
        if (items.isEmpty()) {
            return "null";
        }
        if (type.isClearedBy(items.get(0))) {
            return "{ text = " + quoted(items.get(0)) + " }";
        }
        return PLAIN_VALUE.matcher(items.get(0)).matches() ? items.get(0) : quoted(items.get(0));
    }

    static String path(SettingsSection<?> section, String name) {
        return name.isEmpty() ? section.name() : section.name() + "." + key(name);
    }

    static String path(SettingsSection<?> section, String name, String field) {
        return section.shape() == Shape.VALUE ? section.name() : path(section, name) + "." + key(field);
    }

    private static String key(String name) {
        return PLAIN_NAME.matcher(name).matches() ? name : quoted(name);
    }

    /** Also escapes the characters that a terminal would interpret, because users choose some of the texts. */
    private static String quoted(String text) {
        return '"' + ESCAPED.matcher(text).replaceAll(found -> Matcher.quoteReplacement(escape(found.group()))) + '"';
    }

    private static String escape(String character) {
        return switch (character) {
            case "\"", "\\" -> "\\" + character;
            case "\n" -> "\\n";
            default ->
                character
                        .chars()
                        .mapToObj(unit -> String.format(Locale.ROOT, "\\u%04x", unit))
                        .collect(Collectors.joining());
        };
    }
}
