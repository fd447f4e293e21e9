package org.trestle.node.web.v1;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.trestle.net.http.HttpRequest;
import org.trestle.node.web.body.RequestBodyParser;
import org.trestle.xmpp.xml.Element;

/**
 * An authenticated {@code /api/v1} request.
 *
 * @param path the path segments after {@code /api/v1/}
 * @param form the fields of the body
 */
record ApiV1Request(HttpRequest request, List<String> path, Map<String, String> form) {
    /** The maximum number of list items in one response. */
    private static final int MAX_PAGE_SIZE = 50;

    static ApiV1Request of(HttpRequest request, String subPath) throws ApiV1Exception {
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
        return new ApiV1Request(request, List.of(subPath.split("/")), form);
    }

    String method() {
        return request.method();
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
