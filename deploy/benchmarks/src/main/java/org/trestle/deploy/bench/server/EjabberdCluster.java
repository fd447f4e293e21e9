package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** Three nodes of ejabberd, which share their Mnesia tables. A session or a room exists on only one of them. */
public final class EjabberdCluster implements XmppBenchmarkServer {
    public static final String NAME = "ejabberd, three nodes";
    /** The cluster's addresses follow that of a single ejabberd, so that both can run at the same time. */
    static final int FIRST_NODE = 1;

    private static final int NODES = 3;

    private final List<EjabberdServer> nodes;
    private final EjabberdServer first;

    public EjabberdCluster(Path directory, ServerSettings settings) {
        nodes = IntStream.range(FIRST_NODE, FIRST_NODE + NODES)
                .mapToObj(node -> new EjabberdServer(directory.resolve("node" + node), settings, node))
                .toList();
        first = nodes.get(0);
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String version() {
        return first.version();
    }

    @Override
    public ServerSettings settings() {
        return first.settings();
    }

    @Override
    public void start() throws IOException {
        for (EjabberdServer node : nodes) {
            node.start();
        }
    }

    @Override
    public void stop() throws IOException {
        for (EjabberdServer node : nodes) {
            node.stop();
        }
    }

    @Override
    public List<Long> processes() {
        return nodes.stream().flatMap(node -> node.processes().stream()).toList();
    }

    @Override
    public InetSocketAddress clients() {
        return first.clients();
    }

    @Override
    public List<InetSocketAddress> clientsOfAll() {
        return nodes.stream().map(EjabberdServer::clients).toList();
    }

    @Override
    public InetSocketAddress webSockets() {
        return first.webSockets();
    }

    @Override
    public InetSocketAddress components() {
        return first.components();
    }
}
