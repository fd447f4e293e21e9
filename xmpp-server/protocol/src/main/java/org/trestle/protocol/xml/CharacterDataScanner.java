package org.trestle.protocol.xml;

/** Validates the text between tags. The methods are stateless and return the position at which they stopped. */
final class CharacterDataScanner {
    /** The length of {@code ]]>}. */
    static final int CDATA_END = 3;

    private CharacterDataScanner() {}

    /** Scans to the next {@code <}, or until more bytes are needed. */
    static int text(byte[] in, int from, int stop) {
        int i = from;
        while (i < stop) {
            byte b = in[i];
            if (XmlChars.isPlainText(b)) {
                i++;
                continue;
            }
            int next;
            if (b == '<') {
                return i;
            } else if (b == '&') {
                next = EntityReferenceDecoder.end(in, i, stop);
            } else if (b == ']') {
                next = bracketEnd(in, i, stop);
            } else if (b < 0) {
                int length = XmlChars.length(in, i, stop);
                next = length == 0 ? -1 : i + length;
            } else {
                throw XmlViolationException.notWellFormed("a character that XML does not allow");
            }
            if (next < 0) {
                break;
            }
            i = next;
        }
        return i;
    }

    /**
     * Checks the {@code ]} at position {@code i}, and throws if it starts {@code ]]>}, which text must not contain.
     * Returns the next position, or a negative number if more bytes are needed to decide.
     */
    private static int bracketEnd(byte[] in, int i, int stop) {
        if (i + 1 >= stop || (in[i + 1] == ']' && i + 2 >= stop)) {
            return -1;
        }
        if (isCdataEnd(in, i, stop)) {
            throw XmlViolationException.notWellFormed("']]>' in text");
        }
        return i + 1;
    }

    static boolean isCdataEnd(byte[] in, int i, int stop) {
        return i + 2 < stop && in[i] == ']' && in[i + 1] == ']' && in[i + 2] == '>';
    }

    /** Scans to the next {@code ]]>}, or until more bytes are needed. */
    static int cdata(byte[] in, int from, int stop) {
        int i = from;
        while (i < stop) {
            byte b = in[i];
            if (b == ']') {
                if (i + 2 >= stop || isCdataEnd(in, i, stop)) {
                    break;
                }
                i++;
            } else if (b >= ' ' || XmlChars.isBlank(b)) {
                i++;
            } else if (b < 0) {
                int length = XmlChars.length(in, i, stop);
                if (length == 0) {
                    break;
                }
                i += length;
            } else {
                throw XmlViolationException.notWellFormed("a character that XML does not allow");
            }
        }
        return i;
    }
}
