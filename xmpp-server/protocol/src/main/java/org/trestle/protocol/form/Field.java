package org.trestle.protocol.form;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/**
 * A field of a data form (XEP-0004 3.2).
 *
 * @param var the field's name
 * @param kind the field type, or null if the recipient already knows it
 * @param label a human-readable label, or null
 * @param required whether a submission without this field is refused
 * @param values the current or default values
 * @param options the values that can be selected
 */
public record Field(
        String var,
        @Nullable Kind kind,
        @Nullable String label,
        boolean required,
        List<String> values,
        List<Option> options) {

    /** The field types (XEP-0004 3.3). */
    public enum Kind {
        BOOLEAN,
        FIXED,
        HIDDEN,
        JID_MULTI,
        JID_SINGLE,
        LIST_MULTI,
        LIST_SINGLE,
        TEXT_MULTI,
        TEXT_PRIVATE,
        TEXT_SINGLE;

        private final String typeName = name().toLowerCase(Locale.ROOT).replace('_', '-');

        /** Returns the value of the {@code type} attribute. */
        public String typeName() {
            return typeName;
        }
    }

    /** A selectable value with a human-readable label. */
    public record Option(String label, String value) {}

    public Field {
        values = List.copyOf(values);
        options = List.copyOf(options);
    }

    /** Creates an input field. */
    public static Field of(Kind kind, String var, @Nullable String label, String... values) {
        return new Field(var, kind, label, false, List.of(values), List.of());
    }

    /** Creates a field that only reports values. */
    public static Field result(String var, List<String> values) {
        return new Field(var, null, null, false, values, List.of());
    }

    /** Returns a copy that is marked as required. */
    public Field asRequired() {
        return new Field(var, kind, label, true, values, options);
    }

    /** Returns a copy with these options. */
    public Field withOptions(List<Option> choices) {
        return new Field(var, kind, label, required, values, choices);
    }

    Element element() {
        Element.Builder field = Element.of("field", DataForm.NAMESPACE)
                .attribute("type", kind == null ? null : kind.typeName())
                .attribute("var", var)
                .attribute("label", label);
        if (required) {
            field.child("required");
        }
        values.forEach(value -> field.child("value", value));
        for (Option option : options) {
            field.child(Element.of("option", DataForm.NAMESPACE)
                    .attribute("label", option.label())
                    .child("value", option.value())
                    .build());
        }
        return field.build();
    }
}
