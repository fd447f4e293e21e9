package org.trestle.admin.web.api;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import java.io.IOException;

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
    public void writeStringField(String name, String value) throws IOException {
        super.writeStringField(name, value);
        if (name.equals("type") && nested) {
            writeBooleanField("nullable", true);
        }
        nested = true;
    }
}
