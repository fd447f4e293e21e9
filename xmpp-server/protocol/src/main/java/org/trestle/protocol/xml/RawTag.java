package org.trestle.protocol.xml;

import java.util.Arrays;

/**
 * Validates one complete tag and stores its parts as buffer positions, without allocating. One instance is reused for
 * all tags of a stream, and the positions are valid until the buffer moves.
 */
final class RawTag {
    private static final byte[] NOTHING = new byte[0];

    private XmlLimits limits;

    private byte[] in = NOTHING;
    private int at;
    private int stop;

    boolean end;
    boolean empty;
    int nameFrom;
    int nameTo;
    /** The position of the colon in the name, or a negative number. */
    int colon;

    int attributes;
    int[] names = new int[8];
    int[] nameEnds = new int[8];
    int[] colons = new int[8];
    int[] values = new int[8];
    int[] valueEnds = new int[8];

    private int lastColon;

    RawTag(XmlLimits limits) {
        this.limits = limits;
    }

    void withLimits(XmlLimits limits) {
        this.limits = limits;
    }

    /** Drops the reference to the buffer, which may be large. */
    void releaseBuffer() {
        in = NOTHING;
    }

    /**
     * Reads the tag that starts with the {@code <} at {@code from} and ends with the {@code >} just before {@code to}.
     */
    void read(byte[] in, int from, int to) {
        this.in = in;
        this.stop = to - 1;
        at = from + 1;
        end = in[at] == '/';
        empty = !end && in[stop - 1] == '/';
        if (end) {
            at++;
        } else if (empty) {
            stop--;
        }
        attributes = 0;
        nameFrom = at;
        nameTo = name();
        colon = lastColon;
        while (at < stop) {
            boolean blank = blanks();
            if (at == stop) {
                break;
            }
            if (!blank || end) {
                throw XmlViolationException.notWellFormed("unexpected characters after the name of a tag");
            }
            attribute();
        }
    }

    private void attribute() {
        if (attributes == limits.maxAttributes()) {
            throw XmlViolationException.limit("more than " + limits.maxAttributes() + " attributes in one tag");
        }
        if (attributes == names.length) {
            grow();
        }
        int i = attributes;
        names[i] = at;
        nameEnds[i] = name();
        colons[i] = lastColon;
        blanks();
        if (at == stop || in[at++] != '=') {
            throw XmlViolationException.notWellFormed("an attribute without a value");
        }
        blanks();
        byte quote = at == stop ? 0 : in[at++];
        if (quote != '\'' && quote != '"') {
            throw XmlViolationException.notWellFormed("an attribute value without quotes");
        }
        values[i] = at;
        value(quote);
        valueEnds[i] = at++;
        attributes++;
        requireNew(i);
    }

    private void value(byte quote) {
        while (at < stop) {
            byte b = in[at];
            if (b == quote) {
                return;
            }
            if (XmlChars.isPlainValue(b)) {
                at++;
            } else if (b == '&') {
                at = EntityReferenceDecoder.end(in, at, stop);
            } else if (b < 0) {
                at += XmlChars.length(in, at, stop);
            } else {
                throw XmlViolationException.notWellFormed(
                        "a character in an attribute value that XML does not allow there");
            }
            if (at < 0) {
                break;
            }
        }
        throw XmlViolationException.notWellFormed("an unterminated attribute value");
    }

    private void requireNew(int i) {
        for (int j = 0; j < i; j++) {
            if (Arrays.equals(in, names[i], nameEnds[i], in, names[j], nameEnds[j])) {
                throw XmlViolationException.notWellFormed("duplicate attribute");
            }
        }
    }

    /**
     * Reads a name with at most one colon (Namespaces in XML 1.0, 4), records the colon, and returns the end position.
     */
    private int name() {
        int from = at;
        lastColon = -1;
        boolean start = true;
        while (at < stop) {
            byte b = in[at];
            if (b == ':' && !start && lastColon < 0) {
                lastColon = at++;
                start = true;
                continue;
            }
            int length = nameChar(b, start);
            if (length == 0) {
                break;
            }
            at += length;
            start = false;
        }
        if (start) {
            throw XmlViolationException.notWellFormed("a tag or attribute without a proper name");
        }
        if (at - from > limits.maxNameBytes()) {
            throw XmlViolationException.limit("a name of more than " + limits.maxNameBytes() + " bytes");
        }
        return at;
    }

    /** Returns the length in bytes of the current character if it is valid in a name, and 0 otherwise. */
    private int nameChar(byte b, boolean start) {
        if (b >= 0) {
            return (start ? XmlChars.isAsciiNameStart(b) : XmlChars.isAsciiName(b)) ? 1 : 0;
        }
        int length = XmlChars.length(in, at, stop);
        int codePoint = XmlChars.codePoint(in, at, length);
        return XmlNames.allows(codePoint, start) ? length : 0;
    }

    private boolean blanks() {
        int from = at;
        while (at < stop && XmlChars.isBlank(in[at])) {
            at++;
        }
        return at > from;
    }

    private void grow() {
        int size = names.length * 2;
        names = Arrays.copyOf(names, size);
        nameEnds = Arrays.copyOf(nameEnds, size);
        colons = Arrays.copyOf(colons, size);
        values = Arrays.copyOf(values, size);
        valueEnds = Arrays.copyOf(valueEnds, size);
    }

    /** Whether attribute {@code i} declares a namespace. */
    boolean isDeclaration(int i) {
        int length = (colons[i] < 0 ? nameEnds[i] : colons[i]) - names[i];
        int from = names[i];
        return length == 5
                && in[from] == 'x'
                && in[from + 1] == 'm'
                && in[from + 2] == 'l'
                && in[from + 3] == 'n'
                && in[from + 4] == 's';
    }

    String value(int i) {
        return InternedXmlNames.text(in, values[i], valueEnds[i]);
    }

    /** Returns the local name of attribute {@code i}. */
    String local(int i) {
        return InternedXmlNames.of(in, colons[i] < 0 ? names[i] : colons[i] + 1, nameEnds[i]);
    }

    /** Returns the local name of the element. */
    String local() {
        return InternedXmlNames.of(in, colon < 0 ? nameFrom : colon + 1, nameTo);
    }
}
