package org.trestle.deploy.bench.turn;

import java.net.InetSocketAddress;
import org.trestle.deploy.bench.BenchmarkServer;

/** A TURN server under test. It listens on loopback, relays to loopback, runs on one core and has one user. */
interface TurnBenchmarkServer extends BenchmarkServer {
    String USER = "bench";
    String PASSWORD = "secret";

    /** Returns the address for UDP and TCP. */
    InetSocketAddress plain();
}
