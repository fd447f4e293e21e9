package org.trestle.protocol.xml;

import java.nio.charset.StandardCharsets;

/**
 * Resolves the five predefined entities and character references (XML 1.0 4.1, 4.6), and normalizes line endings and
 * whitespace (2.11, 3.3.3).
 */
final class EntityReferenceDecoder {
    /**
     * The maximum length of a reference, between its ampersand and semicolon. A valid reference is longer only if it is
     * padded with leading zeros.
     */
    static final int MAX_LENGTH = 16;

    private EntityReferenceDecoder() {}

    /** Appends text with its references resolved and its line endings normalized. */
    static void appendText(StringBuilder out, byte[] in, int from, int to) {
        String raw = new String(in, from, to - from, StandardCharsets.UTF_8);
        // Most long texts, such as Base64, need no decoding, and copying them whole is many times faster.
        if (raw.indexOf('&') < 0 && raw.indexOf('\r') < 0) {
            out.append(raw);
        } else {
            append(out, raw, false);
        }
    }

    /** Appends the content of a CDATA section. */
    static void appendVerbatim(StringBuilder out, byte[] in, int from, int to) {
        String raw = new String(in, from, to - from, StandardCharsets.UTF_8);
        out.append(raw.indexOf('\r') < 0 ? raw : raw.replace("\r\n", "\n").replace('\r', '\n'));
    }

    /** Returns an attribute value with its references resolved and its whitespace normalized. */
    static String attributeValue(byte[] in, int from, int to) {
        boolean plain = true;
        boolean ascii = true;
        for (int i = from; i < to && plain; i++) {
            plain = in[i] != '&' && (in[i] < 0 || in[i] >= ' ');
            ascii &= in[i] >= 0;
        }
        if (plain) {
            return new String(in, from, to - from, ascii ? StandardCharsets.ISO_8859_1 : StandardCharsets.UTF_8);
        }
        StringBuilder out = new StringBuilder(to - from);
        append(out, new String(in, from, to - from, StandardCharsets.UTF_8), true);
        return out.toString();
    }

    private static void append(StringBuilder out, String raw, boolean attribute) {
        for (int i = 0; i < raw.length(); i++) {
            char c = raw.charAt(i);
            if (c == '&') {
                int end = raw.indexOf(';', i);
                if (end < 0) {
                    throw new IllegalArgumentException("a reference without a semicolon");
                }
                out.appendCodePoint(codePoint(raw.substring(i + 1, end)));
                i = end;
            } else if (c == '\r') {
                if (i + 1 == raw.length() || raw.charAt(i + 1) != '\n') {
                    out.append(attribute ? ' ' : '\n');
                }
            } else if (attribute && (c == '\n' || c == '\t')) {
                out.append(' ');
            } else {
                out.append(c);
            }
        }
    }

    /** Returns the code point for the name between ampersand and semicolon. */
    private static int codePoint(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        int codePoint = codePoint(bytes, 0, bytes.length);
        if (codePoint < 0) {
            throw new IllegalArgumentException("an unknown entity");
        }
        return codePoint;
    }

    /**
     * Returns the position after the reference at {@code at}, or a negative number if more bytes are needed.
     *
     * @throws XmlViolationException if it is neither a predefined entity nor a reference to a valid XML character
     */
    static int end(byte[] in, int at, int stop) {
        int semicolon = at + 1;
        while (semicolon < stop && in[semicolon] != ';') {
            byte b = in[semicolon];
            if (!XmlChars.isAsciiName(b) && b != '#') {
                throw XmlViolationException.notWellFormed("an ampersand that does not begin a reference");
            }
            if (semicolon - at == MAX_LENGTH) {
                throw refused(in, at + 1);
            }
            semicolon++;
        }
        if (semicolon >= stop) {
            return -1;
        }
        if (codePoint(in, at + 1, semicolon) < 0) {
            throw refused(in, at + 1);
        }
        return semicolon + 1;
    }

    private static XmlViolationException refused(byte[] in, int from) {
        return XmlChars.isAsciiNameStart(in[from])
                ? new XmlViolationException(
                        Token.Rule.RESTRICTED_XML, "only the five predefined XML entities are allowed")
                : XmlViolationException.notWellFormed("a reference to an invalid XML character");
    }

    private static int codePoint(byte[] in, int from, int to) {
        return switch (to - from) {
            case 2 -> in[from] == '#' ? number(in, from, to) : in[from + 1] != 't' ? -1 : angle(in[from]);
            case 3 -> in[from] == '#' ? number(in, from, to) : is(in, from, "amp") ? '&' : -1;
            case 4 ->
                in[from] == '#' ? number(in, from, to) : is(in, from, "quot") ? '"' : is(in, from, "apos") ? '\'' : -1;
            default -> number(in, from, to);
        };
    }

    private static int angle(byte b) {
        return b == 'l' ? '<' : b == 'g' ? '>' : -1;
    }

    private static boolean is(byte[] in, int from, String name) {
        for (int i = 0; i < name.length(); i++) {
            if (in[from + i] != name.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** Parses {@code #10} or {@code #xA}. Returns a negative number if the syntax or the character is invalid. */
    private static int number(byte[] in, int from, int to) {
        boolean hex = to - from > 1 && in[from + 1] == 'x';
        int start = from + (hex ? 2 : 1);
        if (from >= to || in[from] != '#' || start >= to) {
            return -1;
        }
        int value = 0;
        for (int i = start; i < to; i++) {
            // A non-ASCII byte is negative, and is rejected so that only ASCII digits are accepted.
            int digit = in[i] < 0 ? -1 : Character.digit(in[i], hex ? 16 : 10);
            if (digit < 0 || value > Character.MAX_CODE_POINT) {
                return -1;
            }
            value = value * (hex ? 16 : 10) + digit;
        }
        return value <= Character.MAX_CODE_POINT && isXmlChar(value) ? value : -1;
    }

    /** Whether the code point is a valid XML character (XML 1.0 2.2). */
    static boolean isXmlChar(int c) {
        return c >= 0x20 ? (c < 0xD800 || (c > 0xDFFF && c != 0xFFFE && c != 0xFFFF)) : c == 9 || c == 10 || c == 13;
    }
}
