package org.trestle.feature.apiv1;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.admin.web.login.AdminPrincipal;
import org.trestle.net.http.HttpRequest;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * An authenticated {@code /api/v1} request. The names of its parameters and fields may have any letter case, and are
 * converted to the spelling of the operation.
 *
 * @param path the path segments after {@code /api/v1/}
 * @param query the parameters of the URL that have a value
 * @param form the fields of the body
 * @param maySeeSecrets whether the response may contain passcodes and link secrets
 * @param pageSize the maximum number of list items in the response
 */
record ApiV1Request(
        ApiV1Operation operation,
        List<String> path,
        Map<String, String> query,
        Map<String, String> form,
        boolean maySeeSecrets,
        int pageSize) {
    /** The filters by objects that Trestle does not have. Nothing matches them. */
    private static final List<String> MATCHING_NOTHING = List.of("tenantFilter", "callLegProfileFilter");

    /** Matches the names of the parameters with which a script may try to select some of the objects. */
    private static final Pattern SELECTOR =
            Pattern.compile("(?i).*(filter|bound).*|name|uri|call(id)?|cospace|tenant|mode|alarms|ownerIdSet");

    static ApiV1Request of(HttpRequest request, AdminPrincipal caller, boolean ciscoPageSizes) throws ApiV1Exception {
        // The first two segments are the prefix. Scripts that join a base URL and a path often double a slash.
        List<String> path = Stream.of(request.path().split("/"))
                .filter(segment -> !segment.isEmpty())
                .skip(2)
                .toList();
        ApiV1Operation operation = ApiV1Operation.of(request.method(), path);
        if (request.text().stripLeading().startsWith("{")) {
            throw ApiV1Exception.operation(
                    HttpResponseStatus.BAD_REQUEST, "/api/v1 does not accept JSON; send a URL-encoded form");
        }
        Map<String, String> form;
        try {
            form = singleValues(RequestBodyParser.form(request), operation.fields());
        } catch (IllegalArgumentException unreadable) {
            throw ApiV1Exception.operation(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage()));
        }
        return new ApiV1Request(
                operation,
                path,
                query(request, operation),
                form,
                caller.right().covers(ConsoleCommand.Permission.CHANGE),
                operation.pageSize(ciscoPageSizes));
    }

    /** Refuses a filter that the operation cannot apply. If it were ignored, a script that deletes some objects would delete all. */
    private static Map<String, String> query(HttpRequest request, ApiV1Operation operation) throws ApiV1Exception {
        List<String> known = new ArrayList<>(operation.fields());
        if (operation.isList()) {
            known.addAll(MATCHING_NOTHING);
        }
        Map<String, List<String>> given = new LinkedHashMap<>();
        request.query()
                .forEach((name, values) ->
                        given.put(name, values.stream().distinct().toList()));
        Map<String, String> query = singleValues(given, known);
        if (operation.method().equals("GET")) {
            query.values().removeIf(String::isEmpty);
        }
        for (Map.Entry<String, String> parameter : query.entrySet()) {
            String name = parameter.getKey();
            if (!known.contains(name)
                    && !parameter.getValue().isEmpty()
                    && SELECTOR.matcher(name).matches()) {
                throw ApiV1Exception.parameter(
                        name,
                        "unrecognizedParameter",
                        "this URL does not support this filter"
                                + (operation.isList()
                                        ? "; its parameters are " + String.join(", ", operation.fields())
                                        : ""));
            }
        }
        return query;
    }

    private static Map<String, String> singleValues(Map<String, List<String>> fields, List<String> known)
            throws ApiV1Exception {
        Map<String, String> values = new LinkedHashMap<>();
        for (Map.Entry<String, List<String>> field : fields.entrySet()) {
            String name = spelling(field.getKey(), known);
            if (field.getValue().size() != 1
                    || values.put(name, field.getValue().get(0)) != null) {
                throw ApiV1Exception.parameter(name, "duplicateParameter", "a field must have only one value");
            }
        }
        return values;
    }

    private static String spelling(String name, Collection<String> known) {
        return known.stream().filter(name::equalsIgnoreCase).findFirst().orElse(name);
    }

    /** Returns the ID in the path. The operation must address one object. */
    String id() {
        return path.get(1);
    }

    /** Returns the ID in the path in lower case, which is how UUIDs are stored. */
    String uuid() {
        return id().toLowerCase(Locale.ROOT);
    }

    /** Returns the second ID in the path, in lower case. */
    String childUuid() {
        return path.get(3).toLowerCase(Locale.ROOT);
    }

    /** Returns whether an ID passes the filter with this name. It does if the request has no such filter. */
    boolean passes(String filter, String id) {
        return query.getOrDefault(filter, id).strip().equalsIgnoreCase(id);
    }

    /**
     * Returns the form fields, after checking that the operation accepts each of them.
     *
     * @param unsupported fields of Cisco Meeting Server that Trestle lacks. They are accepted if empty or false, because scripts
     *     send such values to unset them, and are refused otherwise
     */
    Map<String, String> fields(Set<String> unsupported) throws ApiV1Exception {
        for (String name : query.keySet()) {
            if (operation.fields().contains(name) || unsupported.contains(spelling(name, unsupported))) {
                throw ApiV1Exception.parameter(
                        name, "unrecognizedParameter", "send this field in the request body, not in the URL");
            }
        }
        Map<String, String> accepted = new LinkedHashMap<>();
        for (Map.Entry<String, String> field : form.entrySet()) {
            String name = field.getKey();
            if (operation.fields().contains(name)) {
                accepted.put(name, field.getValue());
            } else if (!unsupported.contains(spelling(name, unsupported))) {
                throw ApiV1Exception.parameter(
                        name,
                        "unrecognizedParameter",
                        "the body must be a URL-encoded form with only these fields: "
                                + String.join(", ", operation.fields()));
            } else if (!field.getValue().matches("(?i)\\s*(false)?\\s*")) {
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
            case "true", "on" -> Optional.of(true);
            case "false", "off" -> Optional.of(false);
            default -> throw ApiV1Exception.parameter(name, "valueInvalid", "the value must be true or false");
        };
    }

    /**
     * Returns the part of a list that the {@code filter}, {@code offset} and {@code limit} parameters select.
     *
     * @param text returns the text of an item that the filter is matched against
     */
    <T> Element.Builder list(String name, List<T> all, Function<T, String> text, Function<T, Element> element)
            throws ApiV1Exception {
        String filter = query.get("filter");
        boolean matchesNothing = MATCHING_NOTHING.stream().anyMatch(query::containsKey);
        List<T> found = all.stream()
                .filter(each -> !matchesNothing)
                .filter(each -> filter == null
                        || text.apply(each).toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT)))
                .toList();
        int offset = number("offset", 0);
        int limit = Math.min(pageSize, number("limit", pageSize));
        Element.Builder list = XmlResponses.of(name).attribute("total", Integer.toString(found.size()));
        found.stream().skip(offset).limit(limit).map(element).forEach(list::child);
        return list;
    }

    private int number(String name, int defaultValue) throws ApiV1Exception {
        String text = query.get(name);
        if (text == null) {
            return defaultValue;
        }
        if (!text.matches("\\d{1,9}")) {
            throw ApiV1Exception.parameter(name, "valueInvalid", "the value must be a non-negative integer");
        }
        return Integer.parseInt(text);
    }
}
