package org.trestle.protocol.xml;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A fixed table of common names, which avoids allocating strings for them. */
final class InternedXmlNames {
    private static final int SLOTS = 256;

    private record Known(byte[] bytes, String text) {}

    private static final @Nullable Known[] KNOWN = known();

    private InternedXmlNames() {}

    private static @Nullable Known[] known() {
        String[] names = {
            "message",
            "presence",
            "iq",
            "stream",
            "features",
            "auth",
            "response",
            "abort",
            "starttls",
            "handshake",
            "to",
            "from",
            "id",
            "type",
            "lang",
            "version",
            "mechanism",
            "xmlns",
            "r",
            "a",
            "h",
            "chat",
            "groupchat",
            "get",
            "set",
            "result",
            "error",
            "normal",
            "headline",
            "unavailable",
            "1.0",
            "en",
            Namespaces.STREAM,
            Namespaces.CLIENT,
            Namespaces.COMPONENT,
            Namespaces.TLS,
            Namespaces.SASL,
            Namespaces.BIND,
            Namespaces.SESSION,
            Namespaces.XML
        };
        @Nullable Known[] table = new @Nullable Known[SLOTS];
        for (String name : names) {
            byte[] bytes = name.getBytes(StandardCharsets.US_ASCII);
            // If two names hash to the same slot, only the first is cached. The other is still decoded correctly, but
            // with an allocation.
            int slot = slot(bytes, 0, bytes.length);
            if (table[slot] == null) {
                table[slot] = new Known(bytes, name);
            }
        }
        return table;
    }

    private static int slot(byte[] in, int from, int to) {
        int length = to - from;
        return length == 0 ? 0 : (in[from] * 31 + in[to - 1] * 7 + in[from + length / 2] * 3 + length) & (SLOTS - 1);
    }

    /**
     * Decodes UTF-8 bytes that contain no entity or character references. A common name is returned without allocation.
     */
    static String of(byte[] in, int from, int to) {
        Known known = KNOWN[slot(in, from, to)];
        if (known != null && Arrays.equals(in, from, to, known.bytes, 0, known.bytes.length)) {
            return known.text;
        }
        return new String(in, from, to - from, StandardCharsets.UTF_8);
    }

    /** Decodes an attribute value. */
    static String text(byte[] in, int from, int to) {
        Known known = KNOWN[slot(in, from, to)];
        if (known != null && Arrays.equals(in, from, to, known.bytes, 0, known.bytes.length)) {
            return known.text;
        }
        return EntityReferenceDecoder.attributeValue(in, from, to);
    }
}
