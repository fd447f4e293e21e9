/**
 * Streams over WebSocket (RFC 7395).
 */
@NullMarked
package org.trestle.xmpp.stream.transport.websocket;

import org.jspecify.annotations.NullMarked;
