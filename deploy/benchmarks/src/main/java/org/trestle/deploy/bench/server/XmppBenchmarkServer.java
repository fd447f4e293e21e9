package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.trestle.deploy.bench.BenchmarkServer;
import org.trestle.deploy.bench.ResourceUsage;

/**
 * An XMPP server under test. It has the domain {@value #DOMAIN}, two components, rooms at {@value #ROOMS}, and the
 * users u0, u1, and so on, all with the same password.
 */
public interface XmppBenchmarkServer extends BenchmarkServer {
    String DOMAIN = "bench.test";
    String ROOMS = "conference." + DOMAIN;

    // The credentials are random, because "trestle prepare" runs these servers on hosts that have other users.
    String PASSWORD = "Pw1" + UUID.randomUUID().toString().replace("-", "");
    String SECRET = "Sc1" + UUID.randomUUID().toString().replace("-", "");

    int USERS = 1000;

    ServerSettings settings();

    /** Returns the domain of the accounts. */
    default String domain() {
        return settings().domain();
    }

    /**
     * Returns the warm-up time for this server, given the warm-up time for Trestle. The default is at most five
     * seconds. That is sufficient for Prosody, which is interpreted, and for ejabberd, which is compiled when it is
     * loaded.
     */
    default Duration warmUp(int trestleSeconds) {
        return Duration.ofSeconds(Math.min(trestleSeconds, 5));
    }

    /** Returns the address for clients, with or without STARTTLS. */
    InetSocketAddress clients();

    /** Returns the address for WebSocket clients, with TLS. */
    InetSocketAddress webSockets();

    /** Returns the address for components, without TLS. */
    InetSocketAddress components();

    /** Returns the client address of every node. */
    default List<InetSocketAddress> clientsOfAll() {
        return List.of(clients());
    }

    /** Returns the address to which the components that receive messages connect. */
    default InetSocketAddress otherComponents() {
        return components();
    }

    /** Returns the resident memory of all processes, after the server has released what it would release when idle. */
    default long settledMemoryBytes() throws IOException {
        return ResourceUsage.of(processes()).memoryBytes();
    }

    /** Returns the domain of component 1 or 2. */
    default String component(int number) {
        return "bridge" + number + "." + DOMAIN;
    }

    /** Returns the secret of component 1 or 2. */
    default String secret(int number) {
        return SECRET;
    }
}
