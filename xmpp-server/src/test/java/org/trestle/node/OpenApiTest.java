package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.web.api.CommandRoute;
import org.trestle.admin.web.api.OpenApiRoute;
import org.trestle.admin.web.api.WebCommandExecutor;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.base.error.ErrorCategory;
import org.trestle.feature.apiv1.ApiV1OpenApiWriter;
import org.trestle.operations.web.JsonTree;
import org.trestle.operations.web.TestHttpServer;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.ConsoleException;

/** Tests the API as a client that knows only the OpenAPI document. */
@Timeout(120)
@Tag("slow")
@Tag("selection")
final class OpenApiTest {
    private final WebCommandExecutor executor = new WebCommandExecutor(2);
    private TestAdminAccounts accounts;
    private TestHttpServer server;
    private JsonTree document;
    private List<ConsoleCommand<?>> commands;

    @BeforeEach
    void open(@TempDir Path data) throws Exception {
        commands = new FakeNode(data).commands().commands();
        accounts = new TestAdminAccounts();
        List<ConsoleCommand<?>> reached = new ArrayList<>();
        commands.forEach(command -> reached.add(reached(command)));
        server = new TestHttpServer(
                new OpenApiRoute(CommandCatalog.of(commands), ApiV1OpenApiWriter::writePaths),
                new CommandRoute(CommandCatalog.of(reached), accounts.administrators, executor));
        document = JsonTree.of(server.get("/api/openapi.json").body());
    }

    @AfterEach
    void close() {
        server.close();
        executor.close();
        accounts.close();
    }

    /** Returns the command with a stub handler, which fails with a description of its arguments. */
    private static <R> ConsoleCommand<R> reached(ConsoleCommand<R> command) {
        return new ConsoleCommand<>(
                command.words(),
                command.usage(),
                command.summary(),
                command.permission(),
                command.result(),
                request -> {
                    int options = request.options().size();
                    throw new ConsoleException(
                            ErrorCategory.CONFLICT,
                            command.words() + " with " + request.arguments().size() + " arguments and " + options
                                    + " options");
                });
    }

    @Test
    void documentIsCompressedAndRevalidatedByItsTag() throws Exception {
        HttpResponse<String> packed = server.get("/api/openapi.json", "Accept-Encoding", "gzip");
        assertEquals("gzip", packed.headers().firstValue("content-encoding").orElseThrow());
        String tag = packed.headers().firstValue("etag").orElseThrow();
        assertEquals(304, server.get("/api/openapi.json", "If-None-Match", tag).statusCode());
        HttpResponse<String> other =
                server.get("/api/openapi.json", "If-None-Match", "\"other\"", "Accept-Encoding", "deflate");
        assertTrue(other.body().startsWith("{"), "the document is never compressed for one request");
    }

    @Test
    void documentIsComplete() {
        assertEquals("3.0.3", document.at("openapi").text());
        Set<String> defined = document.at("components", "schemas").members().keySet();
        Set<String> operations = new HashSet<>();
        document.at("paths")
                .members()
                .forEach((path, item) -> item.members().forEach((method, operation) -> {
                    assertTrue(operations.add(operation.at("operationId").text()), path);
                    assertTrue(
                            Set.of("look", "change")
                                    .contains(operation.at("x-right").text()),
                            path);
                    assertFalse(operation.at("responses", "200").members().isEmpty(), path);
                }));
        List<String> undefined = document.all()
                .filter(each -> each.value() instanceof Map<?, ?> members && members.containsKey("$ref"))
                .map(each -> each.at("$ref").text().replace("#/components/schemas/", ""))
                .filter(name -> !defined.contains(name))
                .toList();
        assertEquals(List.of(), undefined);
        assertTrue(
                document.all()
                        .filter(each ->
                                each.value() instanceof Map<?, ?> members && members.get("required") instanceof List<?>)
                        .noneMatch(each -> each.at("required").elements().isEmpty()),
                "OpenAPI 3.0 has no empty list of required fields");
    }

    @Test
    void describesApiV1() {
        JsonTree update = document.at("paths", "/api/v1/coSpaces/{id}", "put");
        assertEquals("v1UpdateSpace", update.at("operationId").text());
        assertEquals(Set.of("id"), query(update).keySet());
        assertTrue(update.at("requestBody", "content", "application/x-www-form-urlencoded", "schema", "properties")
                .members()
                .containsKey("regenerateSecret"));
        assertEquals(
                Set.of("filter", "offset", "limit", "coSpaceFilter"),
                query(document.at("paths", "/api/v1/calls", "get")).keySet());
    }

    @Test
    void everyCommandCanBeCalledFromTheDocument() throws Exception {
        Set<String> called = new HashSet<>();
        for (Map.Entry<String, JsonTree> path : document.at("paths").members().entrySet()) {
            if (path.getKey().startsWith("/api/v1/")) {
                continue; // These paths are not commands.
            }
            for (Map.Entry<String, JsonTree> operation :
                    path.getValue().members().entrySet()) {
                boolean get = operation.getKey().equals("get");
                Map<String, JsonTree> fields = get ? query(operation.getValue()) : body(operation.getValue());
                HttpResponse<String> answer = get
                        ? server.get(path.getKey() + "?" + form(fields), TestAdminAccounts.ADMIN)
                        : server.request(
                                "POST",
                                path.getKey(),
                                json(fields),
                                "Content-Type",
                                "application/json",
                                TestAdminAccounts.ADMIN[0],
                                TestAdminAccounts.ADMIN[1]);
                assertEquals(409, answer.statusCode(), path.getKey() + answer.body());
                String words = path.getKey().replace("/api/v2/", "").replace('/', ' ');
                ConsoleCommand<?> command = commands.stream()
                        .filter(each -> each.words().equals(words))
                        .findFirst()
                        .orElseThrow();
                assertEquals(
                        words + " with " + command.usage().arguments().size() + " arguments and "
                                + command.usage().options().size() + " options",
                        JsonTree.of(answer.body()).at("error").text());
                if (!get) {
                    assertEquals(
                            answer.body(),
                            server.post(path.getKey(), form(fields), TestAdminAccounts.ADMIN)
                                    .body());
                }
                called.add(words);
            }
        }
        assertEquals(commands.stream().map(ConsoleCommand::words).collect(Collectors.toSet()), called);
    }

    private static Map<String, JsonTree> query(JsonTree operation) {
        return operation.at("parameters").elements().stream()
                .collect(Collectors.toMap(each -> each.at("name").text(), each -> each.at("schema")));
    }

    private Map<String, JsonTree> body(JsonTree operation) {
        String schema = operation
                .at("requestBody", "content", "application/json", "schema", "$ref")
                .text()
                .replace("#/components/schemas/", "");
        return document.at("components", "schemas", schema, "properties").members();
    }

    private static String value(JsonTree schema) {
        return switch (schema.at("type").text()) {
            case "integer" -> "7";
            case "boolean" -> "true";
            case "array" -> "[\"one\"]";
            default -> "\"some <b>text</b>\"";
        };
    }

    private static String json(Map<String, JsonTree> fields) {
        return fields.entrySet().stream()
                .map(field -> "\"" + field.getKey() + "\":" + value(field.getValue()))
                .collect(Collectors.joining(",", "{", "}"));
    }

    private static String form(Map<String, JsonTree> fields) {
        return fields.entrySet().stream()
                .map(field -> field.getKey() + "="
                        + URLEncoder.encode(
                                value(field.getValue()).replaceAll("[\\[\\]\"]", ""), StandardCharsets.UTF_8))
                .collect(Collectors.joining("&"));
    }
}
