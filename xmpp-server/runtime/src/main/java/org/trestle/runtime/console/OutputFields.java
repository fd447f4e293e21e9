package org.trestle.runtime.console;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import tools.jackson.core.JsonGenerator;

/**
 * Describes how a value of type {@code T} is rendered. Each field is declared once, with its JSON name and, if it has
 * its own line of text output, its label. Immutable; each builder method returns a new instance.
 */
public final class OutputFields<T> implements OutputSchema<T> {
    /** The text shown for a value that is not set. */
    static final String NONE = "none";

    private final Supplier<Layout<T>> layout;

    private OutputFields(Supplier<Layout<T>> layout) {
        this.layout = new Lazy<>(layout);
    }

    /** @param formatter null for one labelled line per field */
    private record Layout<T>(
            List<Field<T, ?>> fields, @Nullable Function<T, String> formatter, ToIntFunction<T> exit) {
        Layout<T> with(Field<T, ?> field) {
            List<Field<T, ?>> more = new ArrayList<>(fields);
            more.add(field);
            return new Layout<>(List.copyOf(more), formatter, exit);
        }
    }

    /** Extracts a field's value; returns null if it is not set. */
    @FunctionalInterface
    public interface Getter<T, V> {
        @Nullable
        V of(T source);
    }

    /**
     * One field.
     *
     * @param label empty if the field has no line of its own in text output
     * @param optional whether the field is omitted when it is not set
     */
    private record Field<T, V>(
            String label, String name, boolean optional, OutputSchema<V> schema, Getter<T, V> getter) {

        void write(JsonGenerator json, T source) {
            V value = getter.of(source);
            if (value != null) {
                json.writeName(name);
                schema.write(json, value);
            } else if (!optional) {
                json.writeNullProperty(name);
            }
        }

        void describe(JsonGenerator json) {
            json.writeObjectPropertyStart(name);
            schema.describe(json);
            json.writeEndObject();
        }

        List<String> lines(T source) {
            V value = getter.of(source);
            if (value == null) {
                return label.isEmpty() || optional ? List.of() : List.of(NONE);
            }
            return label.isEmpty() ? List.of() : schema.lines(value);
        }
    }

    /**
     * Returns the fields that {@code declaration} adds to an empty instance. It runs at the first use, because each getter
     * costs a class, and a node never shows most results.
     */
    public static <T> OutputFields<T> of(UnaryOperator<OutputFields<T>> declaration) {
        return new OutputFields<>(() -> declaration
                .apply(new OutputFields<>(() -> new Layout<T>(List.of(), null, source -> 0)))
                .layout
                .get());
    }

    private OutputFields<T> derive(UnaryOperator<Layout<T>> change) {
        return new OutputFields<>(() -> change.apply(layout.get()));
    }

    private List<Field<T, ?>> fields() {
        return layout.get().fields();
    }

    /** Adds a field that has its own line in text output. */
    public <V> OutputFields<T> with(String label, String name, OutputSchema<V> schema, Getter<T, V> getter) {
        return with(new Field<>(label, name, false, schema, getter));
    }

    /** Adds a field that appears only in JSON. */
    public <V> OutputFields<T> with(String name, OutputSchema<V> schema, Getter<T, V> getter) {
        return with(new Field<>("", name, false, schema, getter));
    }

    /** Adds a field that has its own line in text output and is omitted when it is not set. */
    public <V> OutputFields<T> optional(String label, String name, OutputSchema<V> schema, Getter<T, V> getter) {
        return with(new Field<>(label, name, true, schema, getter));
    }

    /** Adds a field that appears only in JSON and is omitted when it is not set. */
    public <V> OutputFields<T> optional(String name, OutputSchema<V> schema, Getter<T, V> getter) {
        return with(new Field<>("", name, true, schema, getter));
    }

    private OutputFields<T> with(Field<T, ?> field) {
        return derive(base -> base.with(field));
    }

    /**
     * Returns a copy whose text output is produced by {@code text} instead of one labelled line per field. Every line
     * of that output must end with a newline.
     */
    public OutputFields<T> withText(Function<T, String> text) {
        return derive(base -> new Layout<>(base.fields(), text, base.exit()));
    }

    /** Sets the exit code: 0 for success and 1 for failure. Some commands use further codes. */
    public OutputFields<T> exit(ToIntFunction<T> code) {
        return derive(base -> new Layout<>(base.fields(), base.formatter(), code));
    }

    /**
     * Returns the output format for a list of multi-line elements. In JSON, the list is the field {@code name}. In
     * text, each element is preceded by a line of asterisks, and an empty list prints the message {@code none}.
     */
    public static <T> OutputFields<List<T>> blocks(String name, OutputFields<T> each, String none) {
        return OutputFields.<List<T>>of(empty -> empty.with(name, OutputSchema.list(each), all -> all)
                .withText(all -> all.isEmpty()
                        ? none + "\n"
                        : all.stream().map(one -> "***\n" + each.text(one)).collect(Collectors.joining())));
    }

    /**
     * Returns the output format for a list of one-line elements. In JSON, the list is the field {@code name}. In text,
     * each element is one line, and an empty list prints the message {@code none}.
     */
    public static <T> OutputFields<List<T>> lines(
            String name, OutputSchema<? super T> each, Function<T, String> line, String none) {
        return OutputFields.<List<T>>of(empty -> empty.with(name, OutputSchema.list(each), all -> all)
                .withText(all -> all.isEmpty()
                        ? none + "\n"
                        : all.stream().map(one -> line.apply(one) + "\n").collect(Collectors.joining())));
    }

    /** Returns the text output; every line ends with a newline. */
    public String text(T source) {
        Function<T, String> formatter = layout.get().formatter();
        return formatter == null ? labelled(source) : formatter.apply(source);
    }

    /** Formats one line per label, with the colons aligned. */
    private String labelled(T source) {
        int width = fields().stream()
                .filter(field -> !field.lines(source).isEmpty())
                .mapToInt(field -> field.label().length())
                .max()
                .orElse(0);
        StringBuilder text = new StringBuilder();
        for (Field<T, ?> field : fields()) {
            for (String line : field.lines(source)) {
                text.append(field.label())
                        .append(" ".repeat(width - field.label().length()))
                        .append(" : ")
                        .append(TerminalEscaper.of(line))
                        .append('\n');
            }
        }
        return text.toString();
    }

    boolean has(String name) {
        return fields().stream().anyMatch(field -> field.name().equals(name));
    }

    /** Returns the exit code of a command with this result. */
    public int exitCode(T source) {
        return layout.get().exit().applyAsInt(source);
    }

    @Override
    public void write(JsonGenerator json, T source) {
        json.writeStartObject();
        for (Field<T, ?> field : fields()) {
            field.write(json, source);
        }
        json.writeEndObject();
    }

    @Override
    public void describe(JsonGenerator json) {
        json.writeStringProperty("type", "object");
        json.writeObjectPropertyStart("properties");
        // Describe each JSON name only once. A field may be declared twice, with alternative labels for the text
        // output.
        Set<String> described = new HashSet<>();
        for (Field<T, ?> field : fields()) {
            if (described.add(field.name())) {
                field.describe(json);
            }
        }
        json.writeEndObject();
        List<String> required = fields().stream()
                .filter(field -> !field.optional())
                .map(Field::name)
                .distinct()
                .toList();
        if (!required.isEmpty()) { // Some JSON Schema versions forbid an empty list of required properties.
            json.writeArrayPropertyStart("required");
            for (String name : required) {
                json.writeString(name);
            }
            json.writeEndArray();
        }
    }
}
