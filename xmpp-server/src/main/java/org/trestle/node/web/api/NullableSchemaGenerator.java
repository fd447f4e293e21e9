package org.trestle.node.web.api;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import java.io.IOException;

/** Marks every type except the top-level one as nullable, because unset fields are written as null. */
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
