/**
 * Component streams (XEP-0114): the handshake and the listener. This package calls higher layers only through
 * {@link org.trestle.xmpp.stream.component.ComponentStreamBackend} and {@link org.trestle.xmpp.stream.StreamListener}.
 */
@NullMarked
package org.trestle.xmpp.stream.component;

import org.jspecify.annotations.NullMarked;
