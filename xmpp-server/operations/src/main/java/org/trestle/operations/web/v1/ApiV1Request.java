package org.trestle.operations.web.v1;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.admin.web.login.AdminPrincipal;
import org.trestle.net.http.HttpRequest;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * An authenticated {@code /api/v1} request.
 *
 * @param path the path segments after {@code /api/v1/}
 * @param form the fields of the body
 * @param maySeeSecrets whether the response may contain passcodes and link secrets
 */
record ApiV1Request(
        HttpRequest request,
        ApiV1Operation operation,
        List<String> path,
        Map<String, String> form,
        boolean maySeeSecrets) {
    /** The maximum number of list items in one response. */
    private static final int MAX_PAGE_SIZE = 50;

    static ApiV1Request of(HttpRequest request, AdminPrincipal caller) throws ApiV1Exception {
        String subPath = request.path().startsWith(ApiV1Route.PREFIX)
                ? request.path().substring(ApiV1Route.PREFIX.length())
                : "";
        List<String> path = List.of(subPath.split("/"));
        ApiV1Operation operation = ApiV1Operation.of(request.method(), path);
        if (request.text().stripLeading().startsWith("{")) {
            throw ApiV1Exception.operation(
                    HttpResponseStatus.BAD_REQUEST, "/api/v1 does not accept JSON; send a URL-encoded form");
        }
        Map<String, String> form = new LinkedHashMap<>();
        try {
            for (Map.Entry<String, List<String>> field :
                    RequestBodyParser.form(request).entrySet()) {
                if (field.getValue().size() != 1) {
                    throw ApiV1Exception.parameter(
                            field.getKey(), "duplicateParameter", "a field must have only one value");
                }
                form.put(field.getKey(), field.getValue().get(0));
            }
        } catch (IllegalArgumentException unreadable) {
            throw ApiV1Exception.operation(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage()));
        }
        return new ApiV1Request(
                request, operation, path, form, caller.right().covers(ConsoleCommand.Permission.CHANGE));
    }

    /** Returns the ID in the path. The operation must address one object. */
    String id() {
        return path.get(1);
    }

    /** Returns the ID in the path in lower case, which is how UUIDs are stored. */
    String uuid() {
        return id().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the form fields, after checking that the operation accepts each of them.
     *
     * @param unsupported fields of Cisco Meeting Server that Trestle lacks. They are accepted if empty, because scripts
     *     send an empty value to unset them, and are refused otherwise
     */
    Map<String, String> fields(Set<String> unsupported) throws ApiV1Exception {
        for (String name : request.query().keySet()) {
            if (operation.fields().contains(name) || unsupported.contains(name)) {
                throw ApiV1Exception.parameter(
                        name, "unrecognizedParameter", "send this field in the request body, not in the URL");
            }
        }
        Map<String, String> accepted = new LinkedHashMap<>();
        for (Map.Entry<String, String> field : form.entrySet()) {
            String name = field.getKey();
            if (operation.fields().contains(name)) {
                accepted.put(name, field.getValue());
            } else if (!unsupported.contains(name)) {
                throw ApiV1Exception.parameter(
                        name,
                        "unrecognizedParameter",
                        "the body must be a URL-encoded form with only these fields: "
                                + String.join(", ", operation.fields()));
            } else if (!field.getValue().isBlank()) {
                throw ApiV1Exception.parameter(
                        name,
                        "valueInvalid",
                        "Trestle does not support " + name + "; omit the field or leave it empty");
            }
        }
        return accepted;
    }

    /** Returns a Boolean form field in any letter case. The result is empty if the field is absent or empty. */
    Optional<Boolean> flag(String name) throws ApiV1Exception {
        return switch (form.getOrDefault(name, "").strip().toLowerCase(Locale.ROOT)) {
            case "" -> Optional.empty();
            case "true" -> Optional.of(true);
            case "false" -> Optional.of(false);
            default -> throw ApiV1Exception.parameter(name, "valueInvalid", "the value must be true or false");
        };
    }

    /**
     * Returns whether any of these query parameters has a value. Callers use it to return an empty list for a filter
     * that Trestle does not support, such as a tenant. If the filter were ignored, a script that deletes one tenant's
     * spaces would delete all spaces.
     */
    boolean filtersBy(String... parameters) {
        return Stream.of(parameters).map(request::parameter).anyMatch(value -> value != null && !value.isEmpty());
    }

    /**
     * Returns the part of a list that the {@code filter}, {@code offset} and {@code limit} parameters select.
     *
     * @param text returns the text of an item that the filter is matched against
     */
    <T> Element.Builder list(String name, List<T> all, Function<T, String> text, Function<T, Element> element)
            throws ApiV1Exception {
        String filter = request.parameter("filter");
        List<T> found = all.stream()
                .filter(each -> filter == null
                        || text.apply(each).toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT)))
                .toList();
        int offset = number("offset", 0);
        int limit = Math.min(MAX_PAGE_SIZE, number("limit", MAX_PAGE_SIZE));
        Element.Builder list = XmlResponses.of(name).attribute("total", Integer.toString(found.size()));
        found.stream().skip(offset).limit(limit).map(element).forEach(list::child);
        return list;
    }

    private int number(String name, int defaultValue) throws ApiV1Exception {
        String text = request.parameter(name);
        if (text == null) {
            return defaultValue;
        }
        if (!text.matches("\\d{1,9}")) {
            throw ApiV1Exception.parameter(name, "valueInvalid", "the value must be a non-negative integer");
        }
        return Integer.parseInt(text);
    }
}
