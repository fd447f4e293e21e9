package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.AdvertisedRelays;
import org.trestle.deploy.support.client.RelayedCall;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.RelayProbe;
import org.trestle.turn.probe.RelayProbeResult;

/** Runs nodes and an edge that choose their own addresses, on hosts that have Docker and whose networks change. */
@Tag("system")
@Timeout(600)
final class HostAddressesIT {
    private static final Pattern JOIN = Pattern.compile("xmpp cluster join (\\S+) (\\S+)");

    /** Running containers, a VPN that takes the default route, and an IPv6 address that stays tentative. */
    private static final String OTHER_INTERFACES = """
            ip link add container type veth peer name contained
            ip link set container master docker0 up
            ip link set contained up
            ip link add tap0 type veth peer name remote
            ip address add 10.8.0.2/24 dev tap0
            ip link set tap0 up
            ip link set remote up
            ip route add default via 10.8.0.1 metric 50
            ip link add idle type veth peer name unplugged
            ip link set idle up
            ip address add fd00:1::1/64 dev idle
            """;

    private final TestResources closing = new TestResources();
    private Namespaces network;

    @TempDir
    private Path scratch;

    @BeforeEach
    void createHosts() throws Exception {
        Programs.need("ip");
        network = closing.add(Namespaces.open());
        for (int host = 1; host <= 3; host++) {
            network.addDockerBridge(host);
        }
        publishName("203.0.113.1");
    }

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void aNodeFollowsItsHostAndAClusterKeepsItsAddresses() throws Exception {
        network.run(1, "ip address flush dev eth0");
        NodeProcess one = start(1);
        awaitOutput(one, "other hosts cannot reach this node at 127.0.0.1", "xmpp", "alarms");

        network.run(1, OTHER_INTERFACES + "ip address add " + network.address(1) + "/24 dev eth0");
        network.addDefaultRoute(1);
        awaitOutput(
                one,
                "advertises " + one.address() + " on eth0, because its interface has the default",
                "xmpp",
                "doctor");
        awaitOutput(one, "the relay is offered at " + one.address() + " on eth0", "xmpp", "doctor");
        awaitOutput(one, "172.17.0.1 on docker0 (a network of containers", "xmpp", "doctor");
        awaitOutput(one, "fd00:1::1 on idle (", "xmpp", "doctor");
        Await.untilTrue(
                Await.TIMEOUT,
                () -> output(one, "xmpp", "alarms"),
                () -> !output(one, "xmpp", "alarms").contains("cannot reach"));

        one.command("xmpp", "domain", ProcessCluster.DOMAIN);
        one.commandWithInput(
                "alice's password\n", "xmpp", "user", "add", "alice@" + ProcessCluster.DOMAIN, "--password-file", "-");
        TestClient alice = closing.add(TestClient.login(one, "alice", "alice's password", "desk"));
        AdvertisedRelays relays = AdvertisedRelays.of(alice);
        AdvertisedRelays.Service relay = relays.await(1).get(0);
        assertEquals(one.address(), relay.host());
        awaitRelaying(relay, one.address());

        network.run(1, "ip address add " + network.address(99) + "/24 dev eth0");
        awaitRelaying(relay, network.address(99));
        assertEquals(one.address(), relays.await(1).get(0).host(), "a floating address is served, but not offered");

        one.command("turn", "public-ip", "home.example");
        assertEquals("203.0.113.1", relays.await(1).get(0).host());
        publishName("203.0.113.2");
        awaitOutput(one, "the relay is offered at 203.0.113.2", "xmpp", "doctor");
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the new address is offered",
                () -> relays.await(1).get(0).host().equals("203.0.113.2"));
        one.command("turn", "public-ip", "none");

        NodeProcess two = start(2);
        NodeProcess three = start(3);
        assertEquals(one.address() + ":5224", join(one, two));
        join(one, three);
        awaitOutput(two, "3 of 3 up", "xmpp", "cluster", "status");
        awaitOutput(two, one.address() + ":5222", "xmpp", "cluster", "status");
        assertTrue(alice.open(), "no change of an address has ended the session");

        aMemberKeepsItsAddressAlthoughAnotherUplinkIsBetter(two);
        aRenumberedMemberIsFoundAgain(three, one);
    }

    private void aMemberKeepsItsAddressAlthoughAnotherUplinkIsBetter(NodeProcess member) throws Exception {
        member.stop();
        network.run(2, """
                ip link add eth1 type veth peer name provider
                ip address add 198.51.100.2/24 dev eth1
                ip link set eth1 up
                ip link set provider up
                ip route add default via 198.51.100.1
                """);
        member.start();
        member.awaitConsole();
        awaitOutput(member, "3 of 3 up", "xmpp", "cluster", "status");
        awaitOutput(member, "advertises " + member.address() + " on eth0, because the other members", "xmpp", "doctor");
    }

    private void aRenumberedMemberIsFoundAgain(NodeProcess member, NodeProcess other) throws Exception {
        network.run(3, "ip address flush dev eth0; ip address add " + network.address(33) + "/24 dev eth0");
        awaitOutput(member, "but the host lacks it", "xmpp", "doctor");
        awaitOutput(other, network.address(33) + ":5222", "xmpp", "cluster", "status");
        awaitOutput(member, "3 of 3 up", "xmpp", "cluster", "status");
        awaitOutput(other, "3 of 3 up", "xmpp", "cluster", "status");
    }

    @Test
    void hostsWithOnlyIpv6FormAClusterAndRelay() throws Exception {
        for (int host = 1; host <= 2; host++) {
            network.run(
                    host,
                    "ip address flush dev eth0 scope global; ip address add fd00:7::" + host + "/64 dev eth0 nodad");
        }
        NodeProcess one = start(1);
        NodeProcess two = start(2);
        one.command("xmpp", "domain", ProcessCluster.DOMAIN);
        assertEquals("[fd00:7::1]:5224", join(one, two));
        awaitOutput(two, "2 of 2 up", "xmpp", "cluster", "status");
        awaitOutput(two, "the relay is offered at fd00:7::2 on eth0", "xmpp", "doctor");
        awaitOutput(one, "SUCCESS", "turn", "probe", "node1", "node2");
        String probe = one.command("turn", "probe", "node1", "node2");
        assertTrue(probe.contains("fd00:7:") && !probe.contains("172.17."), probe);
    }

    @Test
    void anEdgeFollowsItsHostAndItsPublicName() throws Exception {
        network.addDefaultRoute(2);
        NodeProcess node = start(1);
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        Path config = scratch.resolve("edge.conf");
        String[] instructions = Shell.run(edge(
                                "init",
                                "--config",
                                config.toString(),
                                "--data",
                                scratch.resolve("edge").toString(),
                                "--public-address",
                                "home.example")
                        .toArray(String[]::new))
                .split("\\s+");
        String address = instructions[instructions.length - 2];
        assertEquals(network.address(2), address);
        Path log = scratch.resolve("edge.log");
        Process edge = new ProcessBuilder(edge("run", "--config", config.toString()))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        closing.add(() -> edge.destroyForcibly().waitFor());
        awaitLogged(log, "READY");
        node.command("edge", "add", "edge1", address, instructions[instructions.length - 1]);
        awaitOutput(node, "203.0.113.1", "edge", "status");

        publishName("203.0.113.2");
        awaitOutput(node, "203.0.113.2", "edge", "status");

        network.run(2, "ip address add " + network.address(99) + "/24 dev eth0");
        awaitLogged(log, network.address(99));
        try (RelayedCall call = RelayedCall.open(network.address(99), 3478, "nobody", "wrong")) {
            assertEquals(401, call.code(), "the relay answers on a floating address");
        }
        assertFalse(Files.readString(log).contains("ERROR"));
    }

    private List<String> edge(String... words) {
        List<String> command = new ArrayList<>(network.wrapper(2));
        command.addAll(List.of(
                "env",
                "TRESTLE_JAVA_OPTS=" + NodeProcess.CHEAP_JAVA + " " + resolverOptions(),
                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString(),
                "edge"));
        command.addAll(List.of(words));
        return command;
    }

    private static void awaitLogged(Path log, String text) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> text + " in:\n" + read(log),
                () -> read(log).contains(text));
    }

    private static String read(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException unreadable) {
            throw new AssertionError(unreadable);
        }
    }

    private void publishName(String address) throws IOException {
        Files.writeString(scratch.resolve("hosts"), "127.0.0.1 localhost\n" + address + " home.example\n");
    }

    private String resolverOptions() {
        return "-Djdk.net.hosts.file=" + scratch.resolve("hosts") + " -Dsun.net.inetaddr.ttl=1";
    }

    private NodeProcess start(int host) throws IOException {
        String name = "node" + host;
        NodeProcess node =
                new NodeProcess(scratch.resolve(name), name, network.address(host), 5222, network.wrapper(host));
        node.listenOnAllAddresses();
        node.java(resolverOptions());
        closing.add(node::kill);
        node.start();
        node.awaitConsole();
        return node;
    }

    /** Runs the command that {@code member} prints, and returns the address in it. */
    private static String join(NodeProcess member, NodeProcess joining) {
        String invitation = member.command("xmpp", "cluster", "invite");
        Matcher command = JOIN.matcher(invitation);
        assertTrue(command.find(), invitation);
        joining.command("xmpp", "cluster", "join", command.group(1), command.group(2));
        return command.group(1);
    }

    private static String output(NodeProcess node, String... command) {
        return Objects.requireNonNull(node.tryCommand(command), node::tail).text();
    }

    private static void awaitOutput(NodeProcess node, String expected, String... command) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> expected + " in:\n" + output(node, command) + node.tail(),
                () -> output(node, command).contains(expected));
    }

    private static void awaitRelaying(AdvertisedRelays.Service relay, String address) {
        ProbeTarget target =
                new ProbeTarget(address, new InetSocketAddress(address, relay.port()), ProbeTarget.Protocol.UDP);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> target + " relays a packet",
                () -> new RelayProbe(relay.login(), new SecureRandom(), 20)
                                .run(target, target)
                                .outcome()
                        == RelayProbeResult.Outcome.RELAYED);
    }
}
