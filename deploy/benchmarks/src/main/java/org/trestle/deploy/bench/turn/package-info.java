/**
 * Compares Trestle's TURN relay with coturn, using a dedicated load generator. The package may import the benchmark
 * framework, the relay's codec and datagram sockets, and Netty.
 */
@NullMarked
package org.trestle.deploy.bench.turn;

import org.jspecify.annotations.NullMarked;
