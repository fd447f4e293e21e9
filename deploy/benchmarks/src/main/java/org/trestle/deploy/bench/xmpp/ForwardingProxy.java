package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** A process that forwards the clients of one node: an edge, or HAProxy in TCP mode. Both use their default thread counts. */
final class ForwardingProxy implements AutoCloseable {
    private static final int TUNNEL_PORT = 25291;

    private final ServerProcess process = new ServerProcess();
    private final InetSocketAddress node;
    private final InetSocketAddress clients;

    /** The proxy listens on the node's port number at {@code host}. */
    ForwardingProxy(String host, InetSocketAddress node) {
        this.node = node;
        this.clients = new InetSocketAddress(host, node.getPort());
    }

    /** Starts an edge and enrolls it with the server. */
    void startEdge(Path distribution, Path directory, TrestleXmppServer server) throws IOException {
        String host = clients.getHostString();
        String program = distribution.resolve("bin/trestle").toString();
        Path config = Files.writeString(
                directory.resolve("edge.conf"),
                String.format(Locale.ROOT, """
                trestle {
                  edge { data = "%s", inner = %s, outer = %s, tunnel = %d, client = %d, https = null, http = null, timeout = 30 s }
                  turn.enabled = false
                }
                """, directory.resolve("edge"), host, host, TUNNEL_PORT, clients.getPort()));
        String[] instructions = ServerProcess.run(
                        new ProcessBuilder(program, "edge", "init", "--config", config.toString()), "")
                .split("\\s+");
        process.start(
                new ProcessBuilder(program, "edge", "run", "--config", config.toString()),
                directory.resolve("edge.log"));
        process.awaitPort(new InetSocketAddress(host, TUNNEL_PORT));
        server.runTrestle("edge", "add", "edge1", host + ":" + TUNNEL_PORT, instructions[instructions.length - 1]);
        process.awaitPort(clients);
    }

    void startHaproxy(Path directory) throws IOException {
        Path config = Files.writeString(
                directory.resolve("haproxy.cfg"),
                String.format(
                        Locale.ROOT,
                        """
                global
                  maxconn 1000
                listen xmpp
                  mode tcp
                  timeout connect 10s
                  timeout client 1h
                  timeout server 1h
                  bind %s:%d
                  server node %s:%d
                """,
                        clients.getHostString(),
                        clients.getPort(),
                        node.getHostString(),
                        node.getPort()));
        process.start(new ProcessBuilder("haproxy", "-db", "-f", config.toString()), directory.resolve("haproxy.log"));
        process.awaitPort(clients);
    }

    InetSocketAddress clients() {
        return clients;
    }

    List<Long> processes() {
        return process.ids();
    }

    @Override
    public void close() throws IOException {
        process.stop();
    }
}
