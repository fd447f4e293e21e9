package org.trestle.protocol.stanza;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;

/**
 * Estimates the heap that a stanza takes in a queue. Long attributes are counted as well as the payload, because the
 * peer controls the size of both.
 */
final class StanzaHeapSizeEstimator {
    /** The fixed overhead: the stanza object, its payload object, a short ID, and the queue's entry. */
    private static final int OVERHEAD_BYTES = 256;

    private static final int SHORT_TEXT_CHARS = 40;

    /**
     * The maximum length of a JID whose memory is left out of the estimate. The object of such a short JID is nearly
     * always shared with a session or with the cache of parsed JIDs.
     */
    private static final int SHARED_JID_CHARS = 128;

    /**
     * The estimated heap per character of a JID. A JID object stores its parts, its bare and full strings and its
     * encoded form, with up to two bytes per character.
     */
    private static final int JID_BYTES_PER_CHAR = 6;

    private StanzaHeapSizeEstimator() {}

    static int of(Stanza stanza) {
        return OVERHEAD_BYTES
                + stanza.payload().length
                + of(stanza.id())
                + of(stanza.lang())
                + of(stanza.to())
                + of(stanza.from());
    }

    private static int of(@Nullable String text) {
        return text == null || text.length() <= SHORT_TEXT_CHARS ? 0 : text.length() * Character.BYTES;
    }

    private static int of(@Nullable Jid address) {
        int length = address == null ? 0 : address.toString().length();
        return length <= SHARED_JID_CHARS ? 0 : length * JID_BYTES_PER_CHAR;
    }
}
