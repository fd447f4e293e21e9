package org.trestle.deploy.diagnostics;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.ZoneServer;

/** A correctly configured cluster of three nodes behind a 1:1 NAT without hairpinning, with split DNS. */
final class NatSite implements AutoCloseable {
    static final String JOIN_NAME = "join." + ProcessCluster.DOMAIN;

    /** The host behind the NAT that runs no node. */
    static final int EDGE_HOST = 4;

    final NatNetwork network;
    final ProcessCluster cluster;
    final ZoneServer internalZone;
    final ZoneServer publicZone;

    private final TestResources resources = new TestResources();

    /** Builds the site, or skips the test if this host cannot create network namespaces. */
    NatSite() throws IOException, InterruptedException {
        try {
            network = resources.add(NatNetwork.open(EDGE_HOST));
        } catch (IOException notPermitted) {
            throw new TestAbortedException(
                    "SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
        }
        boolean isComplete = false;
        try {
            cluster = resources.add(ProcessCluster.of(5222, network::privateAddress, network::onHost)
                    .withCheapJava());
            internalZone = resources.add(new ZoneServer(network.testAddressInside()));
            publicZone = resources.add(new ZoneServer(network.testAddressOutside()));
            start();
            isComplete = true;
        } finally {
            if (!isComplete) {
                resources.close();
            }
        }
    }

    private void start() throws IOException {
        for (int i = 1; i <= 3; i++) {
            cluster.node(i).configure("""
                    trestle.turn { port = 3478, public-address = %s, peers.allow = ["%s"] }
                    trestle.web.proxies = ["%s/32"]""".formatted(
                            network.publicAddress(i), network.publicNetwork(), network.testAddressInside()));
        }
        cluster.form();
        cluster.nodes().forEach(node -> node.command("dns", "add", "forwardzone", ".", internalZone.address()));
        node().command(
                        "trestle",
                        "space",
                        "policy",
                        "set",
                        "--url",
                        "https://" + JOIN_NAME + ":" + node().sharedPort());
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all relays are announced: " + publicRecords(),
                () -> publicRecords().stream()
                                .filter(line -> line.startsWith("_turn._udp"))
                                .count()
                        == 3);
        repair();
    }

    NodeProcess node() {
        return cluster.node(1);
    }

    List<String> internalRecords() {
        return records(node().command("dns", "expected"), network.privateAddress(1));
    }

    List<String> publicRecords() {
        return records(node().command("dns", "expected", "--public"), network.publicAddress(1));
    }

    private static List<String> records(String expected, String joinAddress) {
        return Stream.concat(
                        expected.lines().filter(line -> !line.startsWith(";")),
                        Stream.of(JOIN_NAME + ". 300 IN A " + joinAddress))
                .toList();
    }

    /** Publishes the correct records in both zones. */
    void repair() throws IOException {
        internalZone.publish(internalRecords());
        publicZone.publish(publicRecords());
        node().command("dns", "flush");
    }

    /** Runs the probe on the outside host, with a new ticket. */
    Shell.Result probe() throws IOException, InterruptedException {
        String command = node().command("probe", "ticket").lines().toList().get(1);
        return probe(command.substring("trestle probe outside ".length()));
    }

    Shell.Result probe(String ticketOrDomain) throws IOException, InterruptedException {
        return outside(
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                "probe",
                "outside",
                ticketOrDomain,
                "--resolver",
                publicZone.address());
    }

    /** Starts an edge on its own host, and adds it to the cluster under the join name. */
    void addEdge() throws IOException, InterruptedException {
        String address = network.privateAddress(EDGE_HOST);
        Path config = Files.writeString(node().directory().resolveSibling("edge.conf"), """
                trestle.edge { data = "%s", inner = %s, outer = %s, public-address = %s, http = null, timeout = 20 s }
                trestle.turn.peers.allow = ["%s"]
                """.formatted(
                        node().directory().resolveSibling("edge"),
                        address,
                        address,
                        network.publicAddress(EDGE_HOST),
                        network.publicNetwork()));
        List<String> edge = new ArrayList<>(network.onHost(EDGE_HOST));
        edge.addAll(List.of(
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                "edge",
                "init",
                "--config",
                config.toString()));
        String token = Shell.run(edge.toArray(String[]::new)).strip().replaceFirst("(?s).*\\s", "");
        edge.set(edge.indexOf("init"), "run");
        Path log = config.resolveSibling("edge.log");
        ProcessBuilder builder =
                new ProcessBuilder(edge).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().put("TRESTLE_JAVA_OPTS", NodeProcess.CHEAP_JAVA);
        Process process = builder.start();
        resources.add(() -> process.destroyForcibly().waitFor());
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the edge is added; see " + log,
                () -> succeeds("edge", "add", "edge1", address, token, "--publish", JOIN_NAME));
        Await.untilTrue(Await.TIMEOUT, () -> "the edge is connected", () -> succeeds("edge", "status", "--check"));
    }

    private boolean succeeds(String... words) {
        AdminSocket.Answer answer = node().tryCommand(
                        Stream.concat(Stream.of("trestle"), Stream.of(words)).toArray(String[]::new));
        return answer != null && answer.succeeded();
    }

    /** Runs a program on the outside host. */
    Shell.Result outside(String... command) throws IOException, InterruptedException {
        return Shell.tryRun(Stream.concat(network.onOutsideHost().stream(), Stream.of(command))
                .toArray(String[]::new));
    }

    @Override
    public void close() {
        resources.close();
    }
}
