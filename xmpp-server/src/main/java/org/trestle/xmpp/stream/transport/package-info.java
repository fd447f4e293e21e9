/**
 * The parts that the stream transports share, such as output batching and input backpressure. Transports know no protocol.
 */
@NullMarked
package org.trestle.xmpp.stream.transport;

import org.jspecify.annotations.NullMarked;
