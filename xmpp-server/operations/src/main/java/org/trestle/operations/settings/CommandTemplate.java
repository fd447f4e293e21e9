package org.trestle.operations.settings;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Action;
import org.trestle.admin.capability.SettingsSection.Field;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.Usage;

/**
 * A rule of a section, resolved against the definition of its command.
 *
 * @param sources the field or fallback that each parameter receives; an empty name stands for the entry's name
 * @param constants the parameters with fixed values
 * @param fields the fields that the command changes
 */
public record CommandTemplate(
        SettingsSection.Rule rule,
        ConsoleCommand<?> command,
        Map<Usage.Parameter, String> sources,
        Map<Usage.Parameter, String> constants,
        Set<String> fields) {
    public static List<CommandTemplate> of(SettingsSection<?> section, CommandDispatcher commands) {
        return section.rules().stream().map(rule -> of(section, rule, commands)).toList();
    }

    static CommandTemplate of(SettingsSection<?> section, SettingsSection.Rule rule, CommandDispatcher commands) {
        List<String> words = List.of(rule.template().split(" "));
        ConsoleCommand<?> command = Objects.requireNonNull(commands.find(words), rule.template());
        Map<Usage.Parameter, String> sources = new LinkedHashMap<>();
        Map<Usage.Parameter, String> constants = new LinkedHashMap<>();
        for (Usage.Parameter option : command.usage().options()) {
            if (section.fields().containsKey(option.field())) {
                sources.put(option, option.field());
            }
        }
        Iterator<Usage.Parameter> arguments = command.usage().arguments().iterator();
        for (String word : words.subList(command.path().size(), words.size())) {
            int equals = word.indexOf('=');
            Usage.Parameter parameter = equals < 0
                    ? arguments.next()
                    : Objects.requireNonNull(command.usage().option(word.substring(0, equals)), word);
            String value = word.substring(equals + 1);
            if (value.startsWith("<")) {
                sources.put(parameter, value.substring(1, value.length() - 1));
            } else {
                constants.put(parameter, value);
            }
        }
        Set<String> fields = new LinkedHashSet<>(sources.values());
        fields.addAll(rule.conditions().keySet());
        fields.retainAll(section.fields().keySet());
        return new CommandTemplate(rule, command, sources, constants, fields);
    }

    public Action action() {
        return rule.action();
    }

    /** Returns how many items of its list the command accepts at once. */
    int maxItems() {
        return sources.keySet().stream().anyMatch(Usage.Parameter::repeated) ? Integer.MAX_VALUE : 1;
    }

    /** Returns whether the command takes a field as an argument, which it needs even if that does not change. */
    boolean needs(String field) {
        return command.usage().arguments().stream().anyMatch(argument -> field.equals(sources.get(argument)));
    }

    /** Returns the fields of a call as the HTTP API would receive them, so that no value can be taken for an option or a file name. */
    Map<String, List<String>> call(SettingsSection<?> section, Map<String, List<String>> values) {
        Map<String, List<String>> call = new HashMap<>();
        constants.forEach((parameter, value) -> call.put(parameter.field(), List.of(value)));
        sources.forEach((parameter, source) -> {
            List<String> value = values.get(source);
            Field<?> field = section.fields().get(source);
            SettingType type = field == null ? SettingType.TEXT : field.type();
            if (value != null && !value.isEmpty()) {
                call.put(parameter.field(), encode(parameter, type, source, value));
            } else if (value != null
                    && type.unset() != null
                    && (!type.unset().isEmpty() || action() == Action.CHANGE)) {
                call.put(parameter.field(), List.of(type.unset()));
            }
        });
        return call;
    }

    private static List<String> encode(Usage.Parameter parameter, SettingType type, String source, List<String> value) {
        if (parameter.type() == Usage.Type.FILE && !parameter.isSecret()) {
            String text = String.join("\n", value);
            byte[] content = type.is(Trait.CONTENT) ? SettingType.bytes(text) : text.getBytes(StandardCharsets.UTF_8);
            return List.of(
                    "data:;name=" + source + ";base64," + Base64.getEncoder().encodeToString(content));
        }
        if (type.parser().equals(SettingType.FLAG.parser()) && parameter.type() != Usage.Type.FLAG) {
            return List.of(Boolean.parseBoolean(value.get(0)) ? "on" : "off");
        }
        return parameter.repeated() ? value : List.of(type.literal(String.join(",", value)));
    }
}
