package org.trestle.runtime.console;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import tools.jackson.core.JsonGenerator;

/** Describes how one type of value is rendered as JSON and as text, and provides its JSON Schema. */
public interface OutputSchema<V> {

    void write(JsonGenerator json, V value);

    /** Writes the members of the JSON Schema; the caller opens and closes the object. */
    void describe(JsonGenerator json);

    /** Returns the text that follows the label: one line, or one line per element. */
    default List<String> lines(V value) {
        return List.of(value.toString());
    }

    OutputSchema<Object> TEXT = scalar("string", (json, value) -> json.writeString(value.toString()));
    OutputSchema<Number> NUMBER = scalar("integer", (json, value) -> json.writeNumber(value.longValue()));
    OutputSchema<Boolean> FLAG = scalar("boolean", JsonGenerator::writeBoolean);

    /** Returns the schema of a number that has a custom text form. */
    static OutputSchema<Integer> numberAs(IntFunction<String> formatter) {
        return new OutputSchema<>() {
            @Override
            public void write(JsonGenerator json, Integer value) {
                NUMBER.write(json, value);
            }

            @Override
            public void describe(JsonGenerator json) {
                NUMBER.describe(json);
            }

            @Override
            public List<String> lines(Integer value) {
                return List.of(formatter.apply(value));
            }
        };
    }

    /** Returns the schema of a list whose text output has all elements on one line. */
    static <V> OutputSchema<Collection<? extends V>> list(OutputSchema<V> each) {
        return new ArraySchema<>(each) {
            @Override
            public List<String> lines(Collection<? extends V> value) {
                return value.isEmpty()
                        ? List.of(OutputFields.NONE)
                        : List.of(String.join(
                                " ", value.stream().map(String::valueOf).toList()));
            }
        };
    }

    /** Returns the schema of a list with one line of text per element. */
    static <V> OutputSchema<Collection<? extends V>> column(OutputSchema<V> each) {
        return new ArraySchema<>(each) {
            @Override
            public List<String> lines(Collection<? extends V> value) {
                return value.isEmpty()
                        ? List.of(OutputFields.NONE)
                        : value.stream().map(String::valueOf).toList();
            }
        };
    }

    /** Returns the schema of an object whose keys are not known in advance. */
    static <V> OutputSchema<Map<String, ? extends V>> map(OutputSchema<V> each) {
        return new OutputSchema<>() {
            @Override
            public void write(JsonGenerator json, Map<String, ? extends V> value) {
                json.writeStartObject();
                for (Map.Entry<String, ? extends V> entry : value.entrySet()) {
                    json.writeName(entry.getKey());
                    each.write(json, entry.getValue());
                }
                json.writeEndObject();
            }

            @Override
            public void describe(JsonGenerator json) {
                json.writeStringProperty("type", "object");
                json.writeObjectPropertyStart("additionalProperties");
                each.describe(json);
                json.writeEndObject();
            }
        };
    }

    /** Writes a scalar value. */
    @FunctionalInterface
    interface Writer<V> {
        void write(JsonGenerator json, V value);
    }

    private static <V> OutputSchema<V> scalar(String type, Writer<V> writer) {
        return new OutputSchema<>() {
            @Override
            public void write(JsonGenerator json, V value) {
                writer.write(json, value);
            }

            @Override
            public void describe(JsonGenerator json) {
                json.writeStringProperty("type", type);
            }
        };
    }

    /** The schema of a JSON array. */
    abstract class ArraySchema<V> implements OutputSchema<Collection<? extends V>> {
        private final OutputSchema<V> each;

        ArraySchema(OutputSchema<V> each) {
            this.each = each;
        }

        @Override
        public void write(JsonGenerator json, Collection<? extends V> value) {
            json.writeStartArray();
            for (V one : value) {
                each.write(json, one);
            }
            json.writeEndArray();
        }

        @Override
        public void describe(JsonGenerator json) {
            json.writeStringProperty("type", "array");
            json.writeObjectPropertyStart("items");
            each.describe(json);
            json.writeEndObject();
        }
    }
}
