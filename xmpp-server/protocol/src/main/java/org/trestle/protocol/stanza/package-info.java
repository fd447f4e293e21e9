/**
 * The three XMPP stanzas (RFC 6120 8), their errors, and their parsing and serialization. A stanza's content remains in
 * its original bytes until a caller asks for an element. This package imports {@code jid} and {@code xml}, and only
 * buffers from netty.
 */
@NullMarked
package org.trestle.protocol.stanza;

import org.jspecify.annotations.NullMarked;
