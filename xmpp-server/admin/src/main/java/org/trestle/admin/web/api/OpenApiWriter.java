package org.trestle.admin.web.api;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.Usage;
import tools.jackson.core.JsonGenerator;

/** Generates the OpenAPI document for the commands. It uses version 3.0, which code generators support best. */
final class OpenApiWriter {
    private static final String ERROR = "Error";

    private final JsonGenerator json;

    private OpenApiWriter(JsonGenerator json) {
        this.json = json;
    }

    static String of(List<ConsoleCommand<?>> commands, Json.Members otherPaths) {
        return JsonResponses.object(json -> new OpenApiWriter(json).write(commands, otherPaths));
    }

    private void write(List<ConsoleCommand<?>> commands, Json.Members otherPaths) {
        json.writeStringProperty("openapi", "3.0.3");
        json.writeObjectPropertyStart("info");
        json.writeStringProperty("title", "Trestle");
        json.writeStringProperty("version", "2");
        json.writeStringProperty(
                "description",
                "All console commands under /api/v2, and the API for Cisco Meeting Server scripts under /api/v1. "
                        + "Read-only accounts can run the operations whose x-right is \"look\".");
        json.writeEndObject();
        json.writeArrayPropertyStart("servers");
        json.writeStartObject();
        json.writeStringProperty("url", "/");
        json.writeEndObject();
        json.writeEndArray();
        json.writeArrayPropertyStart("security");
        json.writeStartObject();
        json.writeArrayPropertyStart("basic");
        json.writeEndArray();
        json.writeEndObject();
        json.writeEndArray();
        json.writeObjectPropertyStart("paths");
        for (ConsoleCommand<?> command : commands) {
            json.writeObjectPropertyStart(CommandRoute.path(command));
            if (CommandRoute.isReadOnly(command)) {
                operation(command, false);
            }
            if (CommandRoute.takesBody(command)) {
                operation(command, true);
            }
            json.writeEndObject();
        }
        otherPaths.write(json);
        json.writeEndObject();
        json.writeObjectPropertyStart("components");
        json.writeObjectPropertyStart("securitySchemes");
        json.writeObjectPropertyStart("basic");
        json.writeStringProperty("type", "http");
        json.writeStringProperty("scheme", "basic");
        json.writeEndObject();
        json.writeEndObject();
        json.writeObjectPropertyStart("schemas");
        error();
        for (ConsoleCommand<?> command : commands) {
            json.writeObjectPropertyStart(name(command) + "Result");
            command.describedResult().describe(new NullableSchemaGenerator(json));
            json.writeEndObject();
            if (CommandRoute.takesBody(command) && !parameters(command).isEmpty()) {
                request(command);
            }
        }
        json.writeEndObject();
        json.writeEndObject();
    }

    private void operation(ConsoleCommand<?> command, boolean post) {
        json.writeObjectPropertyStart(post ? "post" : "get");
        String name = name(command);
        String id = Character.toLowerCase(name.charAt(0)) + name.substring(1);
        json.writeStringProperty("operationId", post && CommandRoute.isReadOnly(command) ? id + "OfFiles" : id);
        json.writeArrayPropertyStart("tags");
        json.writeString(command.words().split(" ")[0]);
        json.writeEndArray();
        json.writeStringProperty("summary", command.summary());
        json.writeStringProperty("x-right", command.permission().name().toLowerCase(Locale.ROOT));
        List<Usage.Parameter> parameters = parameters(command);
        if (post && !parameters.isEmpty()) {
            json.writeObjectPropertyStart("requestBody");
            json.writeBooleanProperty("required", parameters.stream().anyMatch(Usage.Parameter::required));
            json.writeObjectPropertyStart("content");
            content("application/json", name + "Request");
            content(RequestBodyParser.FORM, name + "Request");
            json.writeEndObject();
            json.writeEndObject();
        } else if (!post) {
            query(parameters);
        }
        json.writeObjectPropertyStart("responses");
        response("200", "The result of the command.", name + "Result");
        response("default", "The command failed. The error message gives the cause and the remedy.", ERROR);
        json.writeEndObject();
        json.writeEndObject();
    }

    private void query(List<Usage.Parameter> parameters) {
        json.writeArrayPropertyStart("parameters");
        for (Usage.Parameter parameter : parameters) {
            json.writeStartObject();
            json.writeStringProperty("name", parameter.field());
            json.writeStringProperty("in", "query");
            json.writeBooleanProperty("required", parameter.required());
            json.writeObjectPropertyStart("schema");
            type(parameter);
            json.writeEndObject();
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private void response(String status, String description, String schema) {
        json.writeObjectPropertyStart(status);
        json.writeStringProperty("description", description);
        json.writeObjectPropertyStart("content");
        content("application/json", schema);
        json.writeEndObject();
        json.writeEndObject();
    }

    private void content(String type, String schema) {
        json.writeObjectPropertyStart(type);
        json.writeObjectPropertyStart("schema");
        json.writeStringProperty("$ref", "#/components/schemas/" + schema);
        json.writeEndObject();
        json.writeEndObject();
    }

    private void error() {
        json.writeObjectPropertyStart(ERROR);
        json.writeStringProperty("type", "object");
        json.writeObjectPropertyStart("properties");
        json.writeObjectPropertyStart("success");
        json.writeStringProperty("type", "boolean");
        json.writeEndObject();
        for (String field : List.of("error", "code")) {
            json.writeObjectPropertyStart(field);
            json.writeStringProperty("type", "string");
            json.writeEndObject();
        }
        json.writeEndObject();
        json.writeEndObject();
    }

    private void request(ConsoleCommand<?> command) {
        json.writeObjectPropertyStart(name(command) + "Request");
        json.writeStringProperty("type", "object");
        json.writeObjectPropertyStart("properties");
        for (Usage.Parameter parameter : parameters(command)) {
            json.writeObjectPropertyStart(parameter.field());
            type(parameter);
            json.writeEndObject();
        }
        json.writeEndObject();
        List<Usage.Parameter> required =
                parameters(command).stream().filter(Usage.Parameter::required).toList();
        // The "required" list is written only if it has entries, because OpenAPI 3.0 does not allow it to be empty.
        if (!required.isEmpty()) {
            json.writeArrayPropertyStart("required");
            for (Usage.Parameter parameter : required) {
                json.writeString(parameter.field());
            }
            json.writeEndArray();
        }
        json.writeEndObject();
    }

    private void type(Usage.Parameter parameter) {
        if (parameter.repeated()) {
            json.writeStringProperty("type", "array");
            json.writeObjectPropertyStart("items");
            json.writeStringProperty("type", "string");
            json.writeEndObject();
            return;
        }
        boolean secret = parameter.isSecret() || parameter.type() == Usage.Type.SECRET;
        json.writeStringProperty(
                "type",
                switch (parameter.type()) {
                    case NUMBER -> "integer";
                    case FLAG -> "boolean";
                    case TEXT, TIME, FILE, SECRET -> "string";
                });
        if (secret) {
            json.writeStringProperty("format", "password");
        } else if (parameter.type() == Usage.Type.FILE) {
            json.writeStringProperty(
                    "description",
                    "the file's content as text or as data:;name=NAME;base64,…; or the name of a file on "
                            + "the node");
        } else if (parameter.type() == Usage.Type.TIME) {
            json.writeStringProperty("description", "such as 90s, 10m or 2h");
        }
        if (!parameter.choices().isEmpty()) {
            json.writeArrayPropertyStart("enum");
            for (String word : parameter.choices()) {
                json.writeString(word);
            }
            json.writeEndArray();
        }
    }

    private static List<Usage.Parameter> parameters(ConsoleCommand<?> command) {
        return Stream.concat(command.usage().arguments().stream(), command.usage().options().stream())
                .toList();
    }

    /** Returns the command's words in camel case, such as {@code XmppCallbridgeAddSecret}. */
    private static String name(ConsoleCommand<?> command) {
        return Arrays.stream(command.words().split("[ _-]"))
                .map(word -> word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1))
                .collect(Collectors.joining());
    }
}
