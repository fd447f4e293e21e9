package org.trestle.xmpp.stanza;

/**
 * A message for many as it is on the wire. The bytes are shared: never to be changed.
 *
 * @param before from its name up to the receiver's address
 * @param behind from there to its end
 */
record Written(Message message, byte[] before, byte[] behind) {

    /** Whether a stanza with the same content differs by its receiver at most. */
    @SuppressWarnings("ReferenceEquality") // what is only equal is written anew
    boolean isOf(Stanza stanza) {
        return stanza instanceof Message other
                && other.type() == message.type()
                && other.from() == message.from()
                && other.id() == message.id()
                && other.lang() == message.lang();
    }
}
