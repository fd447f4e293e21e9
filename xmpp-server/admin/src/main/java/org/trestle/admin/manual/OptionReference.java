package org.trestle.admin.manual;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Reads the options, their defaults and their descriptions from {@code reference.conf}, in the order of that file. */
public final class OptionReference {
    private OptionReference() {}

    /** One entry of the option reference: a section heading or a group of options. */
    public sealed interface Item permits Section, Group {}

    /**
     * A section heading in the option reference. The section contains the options whose names start with {@code name}.
     */
    public record Section(String name, String description) implements Item {}

    /** Consecutive options that share one description. */
    public record Group(List<Option> options, String description) implements Item {}

    /** An option, with its default value in HOCON syntax. */
    public record Option(String name, String defaultValue) {}

    public static List<Item> read() {
        List<Item> items = new ArrayList<>();
        collect(
                "",
                ConfigFactory.parseResources(OptionReference.class.getClassLoader(), "reference.conf")
                        .root(),
                items);
        return items;
    }

    private static void collect(String prefix, ConfigObject section, List<Item> items) {
        List<Map.Entry<String, ConfigValue>> inOrder = new ArrayList<>(section.entrySet());
        inOrder.sort(Comparator.comparingInt(entry -> entry.getValue().origin().lineNumber()));
        Group open = null;
        for (Map.Entry<String, ConfigValue> entry : inOrder) {
            String name = prefix + entry.getKey();
            String comment = String.join(" ", entry.getValue().origin().comments())
                    .replaceAll("\\s+", " ")
                    .strip();
            if (entry.getValue() instanceof ConfigObject inner && !inner.isEmpty()) {
                open = null;
                if (!comment.isEmpty()) {
                    items.add(new Section(name, comment));
                }
                collect(name + ".", inner, items);
                continue;
            }
            // An option without a comment shares the comment of the option above it.
            if (open == null || !comment.isEmpty()) {
                open = new Group(new ArrayList<>(), comment);
                items.add(open);
            }
            open.options().add(new Option(name, entry.getValue().render(ConfigRenderOptions.concise())));
        }
    }
}
