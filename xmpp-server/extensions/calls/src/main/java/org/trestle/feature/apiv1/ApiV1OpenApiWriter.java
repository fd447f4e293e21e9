package org.trestle.feature.apiv1;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.trestle.admin.web.body.RequestBodyParser;
import tools.jackson.core.JsonGenerator;

/** Describes the operations of {@code /api/v1} in the OpenAPI document. */
public final class ApiV1OpenApiWriter {
    private static final Pattern WORD_BOUNDARY = Pattern.compile("_(.)");

    private final JsonGenerator json;

    private ApiV1OpenApiWriter(JsonGenerator json) {
        this.json = json;
    }

    /** Writes one member of the document's {@code paths} object for each path. */
    public static void writePaths(JsonGenerator json) {
        Map<String, List<ApiV1Operation>> byPath = Arrays.stream(ApiV1Operation.values())
                .collect(Collectors.groupingBy(ApiV1Operation::path, LinkedHashMap::new, Collectors.toList()));
        for (Map.Entry<String, List<ApiV1Operation>> path : byPath.entrySet()) {
            json.writeObjectPropertyStart(path.getKey());
            for (ApiV1Operation operation : path.getValue()) {
                new ApiV1OpenApiWriter(json).operation(operation);
            }
            json.writeEndObject();
        }
    }

    private void operation(ApiV1Operation operation) {
        boolean get = operation.method().equals("GET");
        String id = "v1_" + operation.name().toLowerCase(Locale.ROOT);
        json.writeObjectPropertyStart(operation.method().toLowerCase(Locale.ROOT));
        json.writeStringProperty(
                "operationId",
                WORD_BOUNDARY.matcher(id).replaceAll(word -> word.group(1).toUpperCase(Locale.ROOT)));
        json.writeArrayPropertyStart("tags");
        json.writeString("v1");
        json.writeEndArray();
        json.writeStringProperty("summary", operation.summary());
        json.writeStringProperty(
                "x-right", ApiV1Operation.permission(operation.method()).name().toLowerCase(Locale.ROOT));
        json.writeArrayPropertyStart("parameters");
        if (operation.path().contains(ApiV1Operation.ID)) {
            parameter("id", "path");
        }
        if (operation.path().contains(ApiV1Operation.CHILD_ID)) {
            parameter("childId", "path");
        }
        if (get) {
            for (String name : operation.fields()) {
                parameter(name, "query");
            }
        }
        json.writeEndArray();
        if (!get && !operation.fields().isEmpty()) {
            form(operation.fields());
        }
        json.writeObjectPropertyStart("responses");
        if (get) {
            xmlResponse("200", "The object or list.");
        } else {
            json.writeObjectPropertyStart("200");
            json.writeStringProperty(
                    "description", "The change is committed. The Location header has the path of a created object.");
            json.writeEndObject();
        }
        xmlResponse(
                "default", "A failureDetails element. Its first child names the error, and its second describes it.");
        json.writeEndObject();
        json.writeEndObject();
    }

    private void parameter(String name, String location) {
        json.writeStartObject();
        json.writeStringProperty("name", name);
        json.writeStringProperty("in", location);
        json.writeBooleanProperty("required", location.equals("path"));
        stringSchema("schema");
        json.writeEndObject();
    }

    /**
     * Writes the schema of a form request body. Every field is declared as a string, because the empty string unsets a
     * field of any type.
     */
    private void form(List<String> fields) {
        json.writeObjectPropertyStart("requestBody");
        json.writeObjectPropertyStart("content");
        json.writeObjectPropertyStart(RequestBodyParser.FORM);
        json.writeObjectPropertyStart("schema");
        json.writeStringProperty("type", "object");
        json.writeObjectPropertyStart("properties");
        for (String name : fields) {
            stringSchema(name);
        }
        json.writeEndObject();
        json.writeEndObject();
        json.writeEndObject();
        json.writeEndObject();
        json.writeEndObject();
    }

    private void xmlResponse(String status, String description) {
        json.writeObjectPropertyStart(status);
        json.writeStringProperty("description", description);
        json.writeObjectPropertyStart("content");
        json.writeObjectPropertyStart("text/xml");
        stringSchema("schema");
        json.writeEndObject();
        json.writeEndObject();
        json.writeEndObject();
    }

    private void stringSchema(String member) {
        json.writeObjectPropertyStart(member);
        json.writeStringProperty("type", "string");
        json.writeEndObject();
    }
}
