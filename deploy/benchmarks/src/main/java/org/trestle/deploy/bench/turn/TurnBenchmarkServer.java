package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.OptionalLong;
import org.trestle.deploy.bench.BenchmarkServer;

/** A TURN server under test. It listens on loopback, relays to loopback, runs on one core and has one user. */
interface TurnBenchmarkServer extends BenchmarkServer {
    String USER = "bench";
    String PASSWORD = "secret";

    /** Returns the address for UDP and TCP. */
    InetSocketAddress plain();

    /** Returns the address for TLS. */
    InetSocketAddress secured();

    /** Returns the heap bytes in use, excluding free space, or empty if they cannot be determined. */
    OptionalLong bytesInUse() throws IOException;

    /** Triggers a full garbage collection, if the server has a collector. */
    default void collect() throws IOException {}

    /** Returns the server's pause log, if it has a garbage collector. */
    default Optional<SafepointLog> pauses() {
        return Optional.empty();
    }
}
