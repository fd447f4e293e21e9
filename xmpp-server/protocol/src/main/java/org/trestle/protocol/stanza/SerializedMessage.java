package org.trestle.protocol.stanza;

/**
 * A broadcast message that has been serialized except for its recipient. The arrays are shared and must not be
 * modified.
 *
 * @param prefix the bytes between the element name and the recipient's address
 * @param suffix the bytes after the recipient's address
 */
record SerializedMessage(Message message, byte[] prefix, byte[] suffix) {

    /**
     * Returns whether {@code stanza} can reuse these serialized bytes, because it differs from the message only in its
     * recipient. The caller must already know that the payload is the same.
     */
    @SuppressWarnings(
            "ReferenceEquality") // Comparing references suffices: on a mismatch, the stanza is simply serialized again.
    boolean matches(Stanza stanza) {
        return stanza instanceof Message other
                && other.type() == message.type()
                && other.from() == message.from()
                && other.id() == message.id()
                && other.lang() == message.lang();
    }
}
