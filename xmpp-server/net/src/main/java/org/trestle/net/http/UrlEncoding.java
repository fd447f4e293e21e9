package org.trestle.net.http;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Decodes paths, query strings and form bodies (WHATWG URL Standard, 5.1). Only {@code &} separates fields, so
 * {@code ;}, {@code #} and {@code ?} are ordinary characters. Unlike the standard, this class rejects invalid input
 * rather than replacing or skipping it, so that a value is never changed silently.
 *
 * <p>The input has one character for each byte (ISO 8859-1), as HTTP decoders deliver it. For invalid input, every
 * method throws {@link IllegalArgumentException} with a message for the client. The message never quotes the input,
 * which may be a password.
 */
public final class UrlEncoding {
    /** The maximum number of fields in a query string or a form. */
    public static final int MAX_FIELDS = 1000;

    private UrlEncoding() {}

    /** Returns the decoded path of a request target. */
    static String path(String target) {
        return decode(rawPath(target));
    }

    static String rawPath(String target) {
        int query = target.indexOf('?');
        return query < 0 ? target : target.substring(0, query);
    }

    /** Returns the query parameters of a request target. */
    static Map<String, List<String>> query(String target) {
        int query = target.indexOf('?');
        return query < 0 ? Map.of() : fields(target.substring(query + 1));
    }

    /** Returns the values of each field by name. A field without {@code =} has an empty value. */
    public static Map<String, List<String>> fields(String encoded) {
        Map<String, List<String>> fields = new LinkedHashMap<>();
        int count = 0;
        for (int start = 0, end; start < encoded.length(); start = end + 1) {
            int separator = encoded.indexOf('&', start);
            end = separator < 0 ? encoded.length() : separator;
            if (end == start) {
                continue;
            }
            if (++count > MAX_FIELDS) {
                throw new IllegalArgumentException("there are more than " + MAX_FIELDS + " fields");
            }
            String[] field = encoded.substring(start, end).replace('+', ' ').split("=", 2);
            fields.computeIfAbsent(decode(field[0]), name -> new ArrayList<>(1))
                    .add(field.length == 1 ? "" : decode(field[1]));
        }
        return fields;
    }

    /** Percent-encodes the bytes of a request target that may not appear in a header or a URL. */
    static String printable(String target) {
        StringBuilder result = new StringBuilder(target.length());
        target.chars().forEach(c -> {
            if (c <= ' ' || c >= 0x7f || c == '#') {
                result.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) c));
            } else {
                result.append((char) c);
            }
        });
        return result.toString();
    }

    private static String decode(String encoded) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(encoded.length());
        for (int at = 0; at < encoded.length(); at++) {
            if (encoded.charAt(at) != '%') {
                bytes.write(encoded.charAt(at));
            } else if (at + 2 < encoded.length()
                    && HexFormat.isHexDigit(encoded.charAt(at + 1))
                    && HexFormat.isHexDigit(encoded.charAt(at + 2))) {
                bytes.write(HexFormat.fromHexDigits(encoded, at + 1, at + 3));
                at += 2;
            } else {
                throw new IllegalArgumentException(
                        "a percent sign must be followed by two hexadecimal digits; write the sign itself as %25");
            }
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes.toByteArray()))
                    .toString();
        } catch (CharacterCodingException otherEncoding) {
            throw new IllegalArgumentException(
                    "the text is not UTF-8; encode it as UTF-8, and write a percent sign as %25", otherEncoding);
        }
    }
}
