package org.trestle.xmpp.stream;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Namespaces;

/**
 * The attributes of the server's stream header (RFC 6120 4.7).
 *
 * @param content the namespace of the stanzas
 * @param versioned whether the header has a version, and is therefore followed by features
 */
public record ServerHeader(
        String content,
        String id,
        @Nullable String from,
        @Nullable String to,
        boolean versioned) {

    public static ServerHeader toClient(String id, @Nullable String from, @Nullable String to) {
        return new ServerHeader(Namespaces.CLIENT, id, from, to, true);
    }

    /**
     * Creates the header for a component stream (XEP-0114 3). {@code content} is the namespace that the component has
     * used in its own header.
     */
    public static ServerHeader toComponent(String id, @Nullable String from, String content) {
        return new ServerHeader(content, id, from, null, false);
    }
}
