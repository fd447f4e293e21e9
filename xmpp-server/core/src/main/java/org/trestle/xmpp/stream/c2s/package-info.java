/**
 * Client streams (RFC 6120): STARTTLS, SASL, resource binding and resumption, and the listeners that combine them with a transport.
 * This package calls higher layers only through {@link org.trestle.xmpp.stream.c2s.ClientStreamBackend} and
 * {@link org.trestle.xmpp.stream.StreamListener}.
 */
@NullMarked
package org.trestle.xmpp.stream.c2s;

import org.jspecify.annotations.NullMarked;
