package org.trestle.admin.web.api;

import tools.jackson.core.JsonGenerator;
import tools.jackson.core.util.JsonGeneratorDelegate;

/**
 * Writes a JSON schema in which every type except the top-level one is marked nullable, because responses write unset
 * fields as null.
 */
final class NullableSchemaGenerator extends JsonGeneratorDelegate {
    private boolean nested;

    NullableSchemaGenerator(JsonGenerator json) {
        super(json, false);
    }

    @Override
    public JsonGenerator writeString(String value) {
        super.writeString(value);
        if (nested && "type".equals(streamWriteContext().currentName())) {
            writeBooleanProperty("nullable", true);
        }
        nested = true;
        return this;
    }
}
