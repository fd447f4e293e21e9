/**
 * The XML subset of XMPP (RFC 6120 11). This package checks well-formedness and limits, splits a byte stream into
 * header, first-level elements and closing tag, and reads and writes small trees. It imports no other Trestle package,
 * and only buffers from netty.
 */
@NullMarked
package org.trestle.protocol.xml;

import org.jspecify.annotations.NullMarked;
