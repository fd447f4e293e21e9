package org.trestle.deploy.bench.sites;

import static org.trestle.deploy.bench.server.XmppBenchmarkServer.DOMAIN;
import static org.trestle.deploy.bench.server.XmppBenchmarkServer.PASSWORD;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClientTransport;
import org.trestle.deploy.bench.server.ClusterConsole;
import org.trestle.deploy.bench.sites.SiteNetwork.Host;

/** A cluster with equally many nodes in two sites, and a witness in a third. */
final class SiteCluster implements AutoCloseable {
    static final String EAST = "east";
    static final String WEST = "west";
    static final String THIRD = "third";

    private static final int CLIENT_PORT = 5222;

    private final Path distribution;
    private final Path directory;
    private final Path logs;
    private final List<Host> servers = new ArrayList<>();
    private final Host witness;
    private final ServerProcess witnessProcess = new ServerProcess();
    private final Map<Host, ServerProcess> members = new LinkedHashMap<>();
    private int users;

    /** The leader's host and its Raft term. */
    record Leader(Host host, long term) {}

    SiteCluster(Path distribution, Path directory, Path logs, SiteNetwork network, int nodesPerSite)
            throws IOException {
        this.distribution = distribution;
        this.directory = directory;
        this.logs = logs;
        for (int i = 1; i <= nodesPerSite; i++) {
            servers.add(network.addHost(EAST, EAST + i));
            servers.add(network.addHost(WEST, WEST + i));
        }
        witness = network.addHost(THIRD, "witness");
        servers.forEach(server -> members.put(server, new ServerProcess()));
        members.put(witness, witnessProcess);
    }

    /** Starts the members with additional options, forms the cluster, and creates the accounts u0, u1 and so on. */
    void start(String options, int accounts) throws IOException {
        users = accounts;
        for (var member : members.entrySet()) {
            launch(member.getKey(), member.getValue(), options);
        }
        for (var member : members.entrySet()) {
            member.getValue().awaitSocket(data(member.getKey()).resolve("admin.sock"));
        }
        Host first = servers.get(0);
        console().form(DOMAIN, first.address());
        Path csv = Files.writeString(
                directory.resolve("users.csv"),
                IntStream.range(0, users)
                        .mapToObj(i -> "u%s@%s,%s%n".formatted(i, DOMAIN, PASSWORD))
                        .collect(Collectors.joining()));
        String program = distribution.resolve("bin/xmpp").toString();
        ServerProcess.run(
                new ProcessBuilder(program, "--node", data(first).toString(), "user", "import", csv.toString()), "");
        console().prepareArchives(servers.size());
    }

    private void launch(Host host, ServerProcess process, String options) throws IOException {
        Path config = Files.writeString(directory.resolve(host.name() + ".conf"), """
                trestle {
                  data = "%s"
                  node.name = %s
                  site = %s
                  cluster.witness = %b
                  listen.address = %s
                  turn.enabled = false
                  %s
                }
                """.formatted(
                        data(host), host.name(), host.site(), host.equals(witness), host.address(), options));
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(host.wrapper()));
        builder.command()
                .addAll(List.of(distribution.resolve("bin/trestle").toString(), "run", "--config", config.toString()));
        if (host.equals(witness)) {
            builder.environment()
                    .merge("TRESTLE_JAVA_OPTS", SitesBench.WITNESS_JAVA_OPTIONS, (given, own) -> given + " " + own);
        }
        process.start(builder, logs.resolve(host.name() + ".log"));
    }

    /** Returns the nodes that serve clients. Their sites alternate. */
    List<Host> servers() {
        return servers;
    }

    /** Returns the client port of each of the {@link #servers}. */
    List<ClientEndpoint> endpoints() {
        return servers.stream()
                .map(host -> new ClientEndpoint(
                        new InetSocketAddress(host.address(), CLIENT_PORT), DOMAIN, ClientTransport.TLS, users))
                .toList();
    }

    Leader leader() throws IOException {
        return new Leader(
                List.copyOf(members.keySet()).get(console().leader()), console().term());
    }

    List<Long> processes() {
        return members.values().stream()
                .flatMap(process -> process.ids().stream())
                .toList();
    }

    List<Long> witnessProcess() {
        return witnessProcess.ids();
    }

    private Path data(Host host) {
        return directory.resolve(host.name());
    }

    private ClusterConsole console() {
        return new ClusterConsole(members.keySet().stream().map(this::data).toList());
    }

    @Override
    public void close() throws IOException {
        for (ServerProcess process : members.values()) {
            process.kill();
        }
    }
}
