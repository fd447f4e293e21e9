/**
 * Streams over TCP (RFC 6120 4), with STARTTLS or direct TLS (XEP-0368), and the server that accepts them.
 */
@NullMarked
package org.trestle.xmpp.stream.transport.tcp;

import org.jspecify.annotations.NullMarked;
