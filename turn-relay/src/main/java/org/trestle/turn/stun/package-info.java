/**
 * The STUN wire format (RFC 8489) with the TURN attributes (RFC 8656, 6062, 8016). This package only parses and writes
 * messages; it uses no sockets, clock or configuration. It may import netty's buffers and the module {@code base}.
 */
@NullMarked
package org.trestle.turn.stun;

import org.jspecify.annotations.NullMarked;
