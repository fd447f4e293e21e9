package org.trestle.admin.web.api;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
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

    private void write(List<ConsoleCommand<?>> commands, Json.Members otherPaths) throws IOException {
        json.writeStringField("openapi", "3.0.3");
        json.writeObjectFieldStart("info");
        json.writeStringField("title", "Trestle");
        json.writeStringField("version", "2");
        json.writeStringField(
                "description",
                "All console commands under /api/v2, and the API for Cisco Meeting Server scripts under /api/v1. "
                        + "Read-only accounts can run the operations whose x-right is \"look\".");
        json.writeEndObject();
        json.writeArrayFieldStart("servers");
        json.writeStartObject();
        json.writeStringField("url", "/");
        json.writeEndObject();
        json.writeEndArray();
        json.writeArrayFieldStart("security");
        json.writeStartObject();
        json.writeArrayFieldStart("basic");
        json.writeEndArray();
        json.writeEndObject();
        json.writeEndArray();
        json.writeObjectFieldStart("paths");
        for (ConsoleCommand<?> command : commands) {
            json.writeObjectFieldStart(CommandRoute.path(command));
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
        json.writeObjectFieldStart("components");
        json.writeObjectFieldStart("securitySchemes");
        json.writeObjectFieldStart("basic");
        json.writeStringField("type", "http");
        json.writeStringField("scheme", "basic");
        json.writeEndObject();
        json.writeEndObject();
        json.writeObjectFieldStart("schemas");
        error();
        for (ConsoleCommand<?> command : commands) {
            json.writeObjectFieldStart(name(command) + "Result");
            command.describedResult().describe(new NullableSchemaGenerator(json));
            json.writeEndObject();
            if (CommandRoute.takesBody(command) && !parameters(command).isEmpty()) {
                request(command);
            }
        }
        json.writeEndObject();
        json.writeEndObject();
    }

    private void operation(ConsoleCommand<?> command, boolean post) throws IOException {
        json.writeObjectFieldStart(post ? "post" : "get");
        String name = name(command);
        String id = Character.toLowerCase(name.charAt(0)) + name.substring(1);
        json.writeStringField("operationId", post && CommandRoute.isReadOnly(command) ? id + "OfFiles" : id);
        json.writeArrayFieldStart("tags");
        json.writeString(command.words().split(" ")[0]);
        json.writeEndArray();
        json.writeStringField("summary", command.summary());
        json.writeStringField("x-right", command.permission().name().toLowerCase(Locale.ROOT));
        List<Usage.Parameter> parameters = parameters(command);
        if (post && !parameters.isEmpty()) {
            json.writeObjectFieldStart("requestBody");
            json.writeBooleanField("required", parameters.stream().anyMatch(Usage.Parameter::required));
            json.writeObjectFieldStart("content");
            content("application/json", name + "Request");
            content(RequestBodyParser.FORM, name + "Request");
            json.writeEndObject();
            json.writeEndObject();
        } else if (!post) {
            query(parameters);
        }
        json.writeObjectFieldStart("responses");
        response("200", "The result of the command.", name + "Result");
        response("default", "The command failed. The error message gives the cause and the remedy.", ERROR);
        json.writeEndObject();
        json.writeEndObject();
    }

    private void query(List<Usage.Parameter> parameters) throws IOException {
        json.writeArrayFieldStart("parameters");
        for (Usage.Parameter parameter : parameters) {
            json.writeStartObject();
            json.writeStringField("name", parameter.field());
            json.writeStringField("in", "query");
            json.writeBooleanField("required", parameter.required());
            json.writeObjectFieldStart("schema");
            type(parameter);
            json.writeEndObject();
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private void response(String status, String description, String schema) throws IOException {
        json.writeObjectFieldStart(status);
        json.writeStringField("description", description);
        json.writeObjectFieldStart("content");
        content("application/json", schema);
        json.writeEndObject();
        json.writeEndObject();
    }

    private void content(String type, String schema) throws IOException {
        json.writeObjectFieldStart(type);
        json.writeObjectFieldStart("schema");
        json.writeStringField("$ref", "#/components/schemas/" + schema);
        json.writeEndObject();
        json.writeEndObject();
    }

    private void error() throws IOException {
        json.writeObjectFieldStart(ERROR);
        json.writeStringField("type", "object");
        json.writeObjectFieldStart("properties");
        json.writeObjectFieldStart("success");
        json.writeStringField("type", "boolean");
        json.writeEndObject();
        for (String field : List.of("error", "code")) {
            json.writeObjectFieldStart(field);
            json.writeStringField("type", "string");
            json.writeEndObject();
        }
        json.writeEndObject();
        json.writeEndObject();
    }

    private void request(ConsoleCommand<?> command) throws IOException {
        json.writeObjectFieldStart(name(command) + "Request");
        json.writeStringField("type", "object");
        json.writeObjectFieldStart("properties");
        for (Usage.Parameter parameter : parameters(command)) {
            json.writeObjectFieldStart(parameter.field());
            type(parameter);
            json.writeEndObject();
        }
        json.writeEndObject();
        List<Usage.Parameter> required =
                parameters(command).stream().filter(Usage.Parameter::required).toList();
        // The "required" list is written only if it has entries, because OpenAPI 3.0 does not allow it to be empty.
        if (!required.isEmpty()) {
            json.writeArrayFieldStart("required");
            for (Usage.Parameter parameter : required) {
                json.writeString(parameter.field());
            }
            json.writeEndArray();
        }
        json.writeEndObject();
    }

    private void type(Usage.Parameter parameter) throws IOException {
        if (parameter.repeated()) {
            json.writeStringField("type", "array");
            json.writeObjectFieldStart("items");
            json.writeStringField("type", "string");
            json.writeEndObject();
            return;
        }
        boolean secret = parameter.isSecret() || parameter.type() == Usage.Type.SECRET;
        json.writeStringField(
                "type",
                switch (parameter.type()) {
                    case NUMBER -> "integer";
                    case FLAG -> "boolean";
                    case TEXT, TIME, FILE, SECRET -> "string";
                });
        if (secret) {
            json.writeStringField("format", "password");
        } else if (parameter.type() == Usage.Type.FILE) {
            json.writeStringField(
                    "description",
                    "the file's content as text or as data:;name=NAME;base64,…; or the name of a file on "
                            + "the node");
        } else if (parameter.type() == Usage.Type.TIME) {
            json.writeStringField("description", "such as 90s, 10m or 2h");
        }
        if (!parameter.choices().isEmpty()) {
            json.writeArrayFieldStart("enum");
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
