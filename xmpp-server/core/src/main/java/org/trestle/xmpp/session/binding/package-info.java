/**
 * The entry point for client streams, and resource binding (RFC 6120 7), which decides the full JID that a stream
 * gets. This package imports session, and reaches stream management only through {@link
 * org.trestle.xmpp.session.binding.SessionResumer}.
 */
@NullMarked
package org.trestle.xmpp.session.binding;

import org.jspecify.annotations.NullMarked;
