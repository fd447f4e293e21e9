/**
 * Client streams (RFC 6120) and component streams (XEP-0114). This package handles a connection until it is
 * authenticated and bound, and also closes it. It calls higher layers only through
 * {@link org.trestle.xmpp.stream.StreamHost}, {@link org.trestle.xmpp.stream.ComponentHost} and
 * {@link org.trestle.xmpp.stream.StreamListener}. It imports {@code jid}, {@code xml}, {@code stanza} and
 * {@code auth.sasl}.
 */
@NullMarked
package org.trestle.xmpp.stream;

import org.jspecify.annotations.NullMarked;
