package org.trestle.runtime.query;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.protocol.json.Json;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Encodes rows of strings for RPCs between nodes, as a JSON array of arrays. A later version may append columns to a
 * row, which this version ignores.
 */
public final class StringRowJsonCodec {

    public static final RpcCodec<List<List<String>>> ROWS =
            new RpcCodec<>(StringRowJsonCodec::encode, StringRowJsonCodec::decode);

    private StringRowJsonCodec() {}

    /** Returns the codec of a list that has one row for each element. */
    public static <T> RpcCodec<List<T>> listOf(Function<T, List<String>> write, Function<List<String>, T> read) {
        return ROWS.map(
                list -> list.stream().map(write).toList(),
                rows -> rows.stream().map(read).toList());
    }

    public static byte[] encode(List<List<String>> rows) {
        return Json.bytes(out -> {
            out.writeStartArray();
            for (List<String> row : rows) {
                out.writeArray(row.toArray(String[]::new), 0, row.size());
            }
            out.writeEndArray();
        });
    }

    /**
     * Decodes rows.
     *
     * @throws UncheckedIOException if the input is not valid JSON
     */
    public static List<List<String>> decode(byte[] bytes) {
        List<List<String>> rows = new ArrayList<>();
        List<String> row = new ArrayList<>();
        try (JsonParser in = Json.parser(bytes)) {
            in.nextToken();
            for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
                if (token == JsonToken.START_ARRAY) {
                    row = new ArrayList<>();
                    rows.add(row);
                } else if (token == JsonToken.VALUE_STRING) {
                    row.add(in.getString());
                }
            }
        } catch (JacksonException malformed) {
            throw new UncheckedIOException(new IOException(malformed.getMessage(), malformed));
        }
        return rows;
    }
}
