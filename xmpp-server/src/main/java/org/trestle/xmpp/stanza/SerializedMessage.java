package org.trestle.xmpp.stanza;

/**
 * A broadcast message that has been serialized except for its recipient. The arrays are shared and must not be
 * modified.
 *
 * @param prefix the bytes between the element name and the recipient's address
 * @param suffix the bytes after the recipient's address
 */
record SerializedMessage(Message message, byte[] prefix, byte[] suffix) {

    /** Whether a stanza with the same payload differs from this message only in its recipient. */
    @SuppressWarnings(
            "ReferenceEquality") // A stanza whose fields are equal but not identical is simply serialized again.
    boolean matches(Stanza stanza) {
        return stanza instanceof Message other
                && other.type() == message.type()
                && other.from() == message.from()
                && other.id() == message.id()
                && other.lang() == message.lang();
    }
}
