package org.trestle.node.web.api;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import java.io.IOException;

/** Marks every type except the top-level one as nullable, because unset fields are written as null. */
final class NullableTypes extends JsonGeneratorDelegate {
    private boolean below;

    NullableTypes(JsonGenerator json) {
        super(json, false);
    }

    @Override
    public void writeStringField(String name, String value) throws IOException {
        super.writeStringField(name, value);
        if (name.equals("type") && below) {
            writeBooleanField("nullable", true);
        }
        below = true;
    }
}
