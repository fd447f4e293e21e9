package org.trestle.node.web.older;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.trestle.net.http.HttpRequest;
import org.trestle.node.web.body.BodyFields;
import org.trestle.xmpp.xml.Element;

/**
 * An authenticated {@code /api/v1} request.
 *
 * @param path the path segments after {@code /api/v1/}
 * @param form the fields of the body
 */
record OlderRequest(HttpRequest request, List<String> path, Map<String, String> form) {
    /** The maximum number of list items in one response. */
    private static final int MOST = 50;

    static OlderRequest of(HttpRequest request, String below) throws FailureDetails {
        Map<String, String> form = new LinkedHashMap<>();
        try {
            for (Map.Entry<String, List<String>> field :
                    BodyFields.form(request).entrySet()) {
                if (field.getValue().size() != 1) {
                    throw FailureDetails.parameter(
                            field.getKey(), "duplicateParameter", "a field must have only one value");
                }
                form.put(field.getKey(), field.getValue().get(0));
            }
        } catch (IllegalArgumentException unreadable) {
            throw FailureDetails.operation(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage()));
        }
        return new OlderRequest(request, List.of(below.split("/")), form);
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
            throws FailureDetails {
        String filter = request.parameter("filter");
        List<T> found = all.stream()
                .filter(each -> filter == null
                        || text.apply(each).toLowerCase(Locale.ROOT).contains(filter.toLowerCase(Locale.ROOT)))
                .toList();
        int offset = number("offset", 0);
        int limit = Math.min(MOST, number("limit", MOST));
        Element.Builder list = Xml.of(name).attribute("total", Integer.toString(found.size()));
        found.stream().skip(offset).limit(limit).map(element).forEach(list::child);
        return list;
    }

    private int number(String name, int otherwise) throws FailureDetails {
        String text = request.parameter(name);
        if (text == null) {
            return otherwise;
        }
        if (!text.matches("\\d{1,9}")) {
            throw FailureDetails.parameter(name, "valueInvalid", "the value must be a non-negative integer");
        }
        return Integer.parseInt(text);
    }
}
