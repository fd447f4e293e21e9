package org.trestle.protocol.stanza;

/**
 * Finds the tags of well-formed content without building a tree. The local names that it finds are exactly those that a
 * parser would report, because XML has no way to escape an element name. It does not resolve namespaces; that requires
 * the parser.
 */
final class TagScanner {
    private final byte[] xml;
    private int tagStart;
    private int nameStart;
    private int position;

    TagScanner(byte[] xml) {
        this.xml = xml;
    }

    /** Advances to the next start or end tag; returns false at the end of the content. */
    boolean next() {
        int at = position;
        while (at < xml.length && (xml[at] != '<' || xml[at + 1] == '!')) {
            at = xml[at] == '<' ? endOfCdata(at) : at + 1;
        }
        if (at >= xml.length) {
            return false;
        }
        tagStart = at;
        nameStart = at + (isEndTag() ? 2 : 1);
        for (at = nameStart; !endsName(xml[at]); at++) {
            if (xml[at] == ':') {
                nameStart = at + 1;
            }
        }
        position = at;
        return true;
    }

    /**
     * Returns the end of a CDATA section. XMPP has no comments or declarations, so {@code <!} always starts a CDATA
     * section.
     */
    private int endOfCdata(int from) {
        int at = from;
        while (xml[at] != ']' || xml[at + 1] != ']' || xml[at + 2] != '>') {
            at++;
        }
        return at + 3;
    }

    private static boolean endsName(byte octet) {
        return octet == '>' || octet == '/' || (octet >= 0 && octet <= ' ');
    }

    boolean isEndTag() {
        return xml[tagStart + 1] == '/';
    }

    /** Whether the current tag has this local name, which must be ASCII. */
    boolean hasName(String name) {
        if (position - nameStart != name.length()) {
            return false;
        }
        for (int i = 0; i < name.length(); i++) {
            if (xml[nameStart + i] != name.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    int tagStart() {
        return tagStart;
    }

    /** Advances to the next start tag; returns false if there is none. */
    boolean nextStartTag() {
        boolean found = next();
        while (found && isEndTag()) {
            found = next();
        }
        return found;
    }

    /** Skips the element that starts with the current tag, and returns the offset that follows it. */
    int skipElement() {
        int depth = 0;
        do {
            boolean end = isEndTag();
            skipTag();
            depth += end ? -1 : xml[position - 2] == '/' ? 0 : 1;
        } while (depth > 0 && next());
        return position;
    }

    /** Advances to the end of the tag. An attribute value may contain {@code >}. */
    private void skipTag() {
        byte quote = 0;
        for (; quote != 0 || xml[position] != '>'; position++) {
            if (quote == 0 && (xml[position] == '"' || xml[position] == '\'')) {
                quote = xml[position];
            } else if (xml[position] == quote) {
                quote = 0;
            }
        }
        position++;
    }
}
