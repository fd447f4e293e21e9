/**
 * The relay's network layer: its sockets and connections, batched reads and writes, and the limits for slow or hostile
 * clients. All work for one client runs on one event loop. This package may import {@code relay}, {@code stun} and
 * netty.
 */
@NullMarked
package org.trestle.turn.net;

import org.jspecify.annotations.NullMarked;
