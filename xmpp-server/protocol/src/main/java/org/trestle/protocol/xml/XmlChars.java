package org.trestle.protocol.xml;

/** Classifies bytes and characters according to XML 1.0 2.2 and 2.3, and validates UTF-8 (RFC 3629). */
final class XmlChars {
    private static final byte TEXT = 1;
    private static final byte VALUE = 2;
    private static final byte NAME = 4;
    private static final byte NAME_START = 8;
    private static final byte BLANK = 16;

    private static final byte[] KIND = kinds();

    private XmlChars() {}

    private static byte[] kinds() {
        byte[] kinds = new byte[256];
        for (int c = 0; c < 0x80; c++) {
            boolean blank = c == ' ' || c == '\t' || c == '\n' || c == '\r';
            boolean letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
            boolean digit = c >= '0' && c <= '9';
            int kind = 0;
            if (c >= ' ' || blank) {
                kind |= c == '<' || c == '&' || c == ']' ? 0 : TEXT;
                kind |= c == '<' || c == '&' ? 0 : VALUE;
            }
            kind |= letter ? NAME | NAME_START : 0;
            kind |= digit || c == '-' || c == '.' ? NAME : 0;
            kind |= blank ? BLANK : 0;
            kinds[c] = (byte) kind;
        }
        return kinds;
    }

    /** Whether the byte is an ASCII character that is valid in text without further checks. */
    static boolean isPlainText(byte b) {
        return (KIND[b & 0xff] & TEXT) != 0;
    }

    /**
     * Whether the byte is an ASCII character that is valid in an attribute value without further checks. The caller
     * handles quotes.
     */
    static boolean isPlainValue(byte b) {
        return (KIND[b & 0xff] & VALUE) != 0;
    }

    static boolean isBlank(byte b) {
        return (KIND[b & 0xff] & BLANK) != 0;
    }

    /** Whether the byte is an ASCII name character other than the colon. */
    static boolean isAsciiName(byte b) {
        return (KIND[b & 0xff] & NAME) != 0;
    }

    static boolean isAsciiNameStart(byte b) {
        return (KIND[b & 0xff] & NAME_START) != 0;
    }

    /**
     * Returns the length in bytes of the non-ASCII character at {@code at}, or 0 if more bytes are needed.
     *
     * @throws XmlViolationException if the bytes are not UTF-8 or not a valid XML character
     */
    static int length(byte[] in, int at, int stop) {
        int lead = in[at] & 0xff;
        int length = lead < 0xC2 ? 0 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : lead < 0xF5 ? 4 : 0;
        if (length == 0) {
            throw notUtf8();
        }
        for (int i = 1; i < length; i++) {
            if (at + i >= stop) {
                return 0;
            }
            int next = in[at + i] & 0xff;
            int low = i > 1 ? 0x80 : lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80;
            int high = i > 1 ? 0xBF : lead == 0xED ? 0x9F : lead == 0xF4 ? 0x8F : 0xBF;
            if (next < low || next > high) {
                throw notUtf8();
            }
        }
        if (lead == 0xEF && (in[at + 1] & 0xff) == 0xBF && (in[at + 2] & 0xff) >= 0xBE) {
            throw XmlViolationException.notWellFormed("a character that XML does not allow");
        }
        return length;
    }

    /** Decodes a character that {@link #length} has validated. */
    static int codePoint(byte[] in, int at, int length) {
        int value = in[at] & (0xff >> (length + 1));
        for (int i = 1; i < length; i++) {
            value = value << 6 | (in[at + i] & 0x3f);
        }
        return value;
    }

    private static XmlViolationException notUtf8() {
        return new XmlViolationException(Token.Rule.UNSUPPORTED_ENCODING, "the bytes are not UTF-8");
    }
}
