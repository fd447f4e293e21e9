package org.trestle.operations.web;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.trestle.protocol.json.Json;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** A JSON document parsed into maps, lists and strings. */
public record JsonTree(Object value) {

    public static JsonTree of(String text) throws IOException {
        try (JsonParser json = Json.parser(text)) {
            json.nextToken();
            return new JsonTree(read(json));
        }
    }

    private static Object read(JsonParser json) throws IOException {
        if (json.currentToken() == JsonToken.START_OBJECT) {
            Map<String, Object> members = new LinkedHashMap<>();
            while (json.nextToken() != JsonToken.END_OBJECT) {
                String name = json.currentName();
                json.nextToken();
                if (members.put(name, read(json)) != null) {
                    throw new IOException(name + " is there twice");
                }
            }
            return members;
        }
        if (json.currentToken() == JsonToken.START_ARRAY) {
            List<Object> elements = new ArrayList<>();
            while (json.nextToken() != JsonToken.END_ARRAY) {
                elements.add(read(json));
            }
            return elements;
        }
        return json.getString();
    }

    /** Returns the value at a path of member names, or an empty object if there is none. */
    public JsonTree at(String... names) {
        Object here = value;
        for (String name : names) {
            here = here instanceof Map<?, ?> members && members.get(name) != null ? members.get(name) : Map.of();
        }
        return new JsonTree(here);
    }

    public Map<String, JsonTree> members() {
        Map<String, JsonTree> members = new LinkedHashMap<>();
        ((Map<?, ?>) value).forEach((name, member) -> members.put((String) name, new JsonTree(member)));
        return members;
    }

    public List<JsonTree> elements() {
        return value instanceof List<?> all ? all.stream().map(JsonTree::new).toList() : List.of();
    }

    public String text() {
        return value.toString();
    }

    /** Returns this value and all of its descendants. */
    public Stream<JsonTree> all() {
        Stream<?> inner = value instanceof Map<?, ?> members
                ? members.values().stream()
                : value instanceof List<?> elements ? elements.stream() : Stream.empty();
        return Stream.concat(Stream.of(this), inner.flatMap(each -> new JsonTree(each).all()));
    }
}
