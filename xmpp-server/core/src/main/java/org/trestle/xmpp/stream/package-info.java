/**
 * The core of an XMPP stream, independent of its protocol and transport: timeouts, stanza flow, errors and closing (RFC 6120 4).
 * A {@link org.trestle.xmpp.stream.StreamProtocolHandler} negotiates the stream, and a {@link org.trestle.xmpp.stream.StreamTransport} carries
 * it. Higher layers see it as an {@link org.trestle.xmpp.stream.XmppStream}. This package imports none of its subpackages.
 */
@NullMarked
package org.trestle.xmpp.stream;

import org.jspecify.annotations.NullMarked;
