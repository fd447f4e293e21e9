/** Validates and canonicalizes XMPP addresses (RFC 7622). This package imports {@code auth.prep}. */
@NullMarked
package org.trestle.protocol.jid;

import org.jspecify.annotations.NullMarked;
