/**
 * The TURN protocol logic (RFC 8656, RFC 6062, RFC 8016): which clients get an allocation, which peers it may reach,
 * and when it ends. There is one {@link org.trestle.turn.relay.Relay} per event loop. Nothing in this package opens a
 * socket, starts a timer or blocks; sockets, credentials, quotas and the clock are provided through interfaces. It may
 * import {@code stun} and netty's buffers.
 */
@NullMarked
package org.trestle.turn.relay;

import org.jspecify.annotations.NullMarked;
