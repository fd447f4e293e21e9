package org.trestle.protocol.form;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/**
 * A data form or a submission (XEP-0004 3.1). {@link #toString} omits the field values, which may be private.
 *
 * @param title a human-readable title, or null
 * @param instructions human-readable instructions, or null
 * @param fields the fields in order, including {@code FORM_TYPE} (XEP-0068)
 */
public record DataForm(
        Type type, @Nullable String title, @Nullable String instructions, List<Field> fields) {

    public static final String NAMESPACE = "jabber:x:data";

    /** The field that identifies the form's schema (XEP-0068). */
    public static final String FORM_TYPE = "FORM_TYPE";

    /** The maximum number of fields in a parsed form, and of values in a field. */
    static final int LIMIT = 10_000;

    /** The form types (XEP-0004 3.1). */
    public enum Type {
        FORM,
        SUBMIT,
        CANCEL,
        RESULT
    }

    public DataForm {
        fields = List.copyOf(fields);
    }

    /** Creates a form with this {@code FORM_TYPE}. */
    public static DataForm of(
            Type type, String formType, @Nullable String title, @Nullable String instructions, List<Field> fields) {
        List<Field> all = new ArrayList<>();
        all.add(new Field(FORM_TYPE, Field.Kind.HIDDEN, null, false, List.of(formType), List.of()));
        all.addAll(fields);
        return new DataForm(type, title, instructions, all);
    }

    /** Creates a form of type {@code result} with this {@code FORM_TYPE}. */
    public static DataForm result(String formType, List<Field> fields) {
        return of(Type.RESULT, formType, null, null, fields);
    }

    /** Parses an {@code x} element. Returns null if it is not a valid form. */
    public static @Nullable DataForm read(Element x) {
        Type type = type(x.attribute("type"));
        if (!x.is("x", NAMESPACE) || type == null) {
            return null;
        }
        List<Field> fields = new ArrayList<>();
        for (Element child : x.children()) {
            String var = child.attribute("var");
            if (!child.is("field", NAMESPACE) || var == null) {
                continue;
            }
            List<String> values = new ArrayList<>();
            for (Element value : child.children()) {
                if (value.is("value", NAMESPACE)) {
                    values.add(value.text());
                }
            }
            if (values.size() > LIMIT || fields.size() >= LIMIT) {
                return null;
            }
            fields.add(Field.result(var, values));
        }
        return new DataForm(type, null, null, fields);
    }

    private static @Nullable Type type(@Nullable String word) {
        for (Type type : Type.values()) {
            if (type.name().toLowerCase(Locale.ROOT).equals(word)) {
                return type;
            }
        }
        return null;
    }

    /** Returns the values of a field, or an empty list if the field is missing. */
    public List<String> values(String var) {
        for (Field field : fields) {
            if (field.var().equals(var)) {
                return field.values();
            }
        }
        return List.of();
    }

    /** Returns the first value of a field, or null if it is missing or empty. */
    public @Nullable String value(String var) {
        List<String> values = values(var);
        return values.isEmpty() || values.get(0).isEmpty() ? null : values.get(0);
    }

    /** Returns the {@code FORM_TYPE} (XEP-0068), or null if the form has none. */
    public @Nullable String formType() {
        return value(FORM_TYPE);
    }

    /** Returns the form as an {@code x} element. */
    public Element element() {
        Element.Builder x =
                Element.of("x", NAMESPACE).attribute("type", type.name().toLowerCase(Locale.ROOT));
        if (title != null) {
            x.child("title", title);
        }
        if (instructions != null) {
            x.child("instructions", instructions);
        }
        fields.forEach(field -> x.child(field.element()));
        return x.build();
    }

    @Override
    public String toString() {
        return "DataForm[" + type + ' ' + fields.stream().map(Field::var).toList() + ']';
    }
}
