package org.trestle.deploy.bench.client;

/**
 * Finds attributes and text in serialized elements. Searching is sufficient for the stanzas of the benchmarks, and it
 * keeps the load generator cheaper than the servers that it measures.
 */
public final class XmlTextSearch {
    private static final String MARKER_START = "[#";
    private static final int EXCERPT_CHARS = 400;

    private XmlTextSearch() {}

    /** Returns the value of an attribute of the first tag, or an empty string if the tag lacks it. */
    public static String attribute(String element, String name) {
        int at = element.indexOf(' ' + name + '=');
        if (at < 0 || at > element.indexOf('>')) {
            return "";
        }
        int quote = at + name.length() + 2;
        return element.substring(quote + 1, element.indexOf(element.charAt(quote), quote + 1));
    }

    /** Returns the text that labels a stanza with a sequence number. */
    public static String marker(long sequence) {
        return MARKER_START + sequence + "]";
    }

    /** Returns the sequence number in the element's first {@link #marker}, or -1 if it has none. */
    public static long sequence(String element) {
        int at = element.indexOf(MARKER_START);
        return at < 0 ? -1 : Long.parseLong(element, at + MARKER_START.length(), element.indexOf(']', at), 10);
    }

    /** Shortens an element for an error message. The end is kept too, because it holds the error condition. */
    public static String excerpt(String element) {
        return element.length() <= 2 * EXCERPT_CHARS
                ? element
                : element.substring(0, EXCERPT_CHARS) + "…" + element.substring(element.length() - EXCERPT_CHARS);
    }
}
