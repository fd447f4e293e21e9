package org.trestle.operations.settings;

import java.util.Locale;
import java.util.Map;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * A difference between an entry in the file and in the cluster. It contains no secret.
 *
 * @param fields describes the change of each field
 */
record SettingChange(Kind kind, String setting, Map<String, String> fields) {
    enum Kind {
        ADD,
        CHANGE,
        REMOVE
    }

    static final OutputFields<SettingChange> FIELDS =
            OutputFields.of(empty -> empty.with("action", OutputSchema.TEXT, SettingChange::action)
                    .with("setting", OutputSchema.TEXT, SettingChange::setting)
                    .with(
                            "fields",
                            OutputSchema.list(OutputSchema.TEXT),
                            change -> change.fields().keySet())
                    .with("details", OutputSchema.map(OutputSchema.TEXT), SettingChange::fields));

    private String action() {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    String text() {
        StringBuilder text = new StringBuilder(action() + " " + setting);
        fields.forEach((field, change) -> text.append(field.equals(setting) ? "" : "\n    " + field)
                .append(": ")
                .append(change));
        return text + "\n";
    }
}
