/**
 * The parts that the stream transports share, such as output batching and input backpressure. Transports are
 * independent of the protocol, client or component, that they carry.
 */
@NullMarked
package org.trestle.xmpp.stream.transport;

import org.jspecify.annotations.NullMarked;
