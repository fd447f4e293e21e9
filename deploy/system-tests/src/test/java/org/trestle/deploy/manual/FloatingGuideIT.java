package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.manual.GuideMachines.DOMAIN;
import static org.trestle.deploy.manual.GuideMachines.NODES;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestComponent;
import org.trestle.deploy.upgrade.ReleasedBuild;

/**
 * Follows the guide with floating addresses on machines with systemd, and checks that the protection against a power loss outlasts
 * ordinary maintenance. It omits the chapters that {@link GuideIT} covers and that those addresses do not affect.
 */
@Tag("release")
@Tag("alone")
@Timeout(1800)
final class FloatingGuideIT {
    private static final Duration MAX_RESET_TIME = Duration.ofSeconds(6);
    private static final String BRIDGE = "cb1." + DOMAIN;
    private static final String NO_ALARM = "\\A(?!(?s:.*)floating address)";

    /** The TCP ports and the protocol of the guide's table, and SSH. */
    private static final String FIREWALL = """
            add table inet guide
            add chain inet guide input { type filter hook input priority 0; policy drop; }
            add rule inet guide input iif lo accept
            add rule inet guide input ct state established,related accept
            add rule inet guide input tcp dport { 22, 443, 2222, 3478, 5222, 5223, 5290, 5349, 8443 } accept
            add rule inet guide input udp dport { 3478, 5349, 24000-29999 } accept
            add rule inet guide input ip protocol 112 ip daddr 224.0.0.18 accept
            """;

    private final TestResources closing = new TestResources();
    private Namespaces network;
    private CompanyServices company;
    private GuideMachines machines;
    private GuideReader guide;
    private String secret;

    @TempDir
    private Path scratch;

    @BeforeEach
    void prepare() throws Exception {
        Programs.need("ip", "ss", "nft", "curl", "systemd-nspawn", "debootstrap", "nsd", "openssl", "ssh-keygen");
        Path debian = ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling("."));
        network = closing.add(Namespaces.open());
        company = closing.add(new CompanyServices(network, scratch.resolve("company")));
        machines = new GuideMachines(network, company, debian, scratch, closing);
        machines.boot(Stream.concat(NODES.stream(), Stream.of("monitor")).toList());
        NODES.forEach(node -> machines.inNetworkOf(node, "nft", FIREWALL));
        guide = new GuideReader(machines, scratch, true);
    }

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void aPowerLossResetsAnIdleBridgeAfterEachKindOfMaintenance() throws Throwable {
        install();

        renewCertificate();
        String first = losePower(1, "a renewal");
        machines.powerOn(first, "keepalived trestle");
        awaitProtection();

        String holder = holderOf(2);
        assertReset(2, "a restart of keepalived", () -> machines.run(holder, "systemctl restart keepalived"));
        awaitProtection();
        String second = losePower(2, "a restart of keepalived");

        restore(second);
        spreadAddresses();
        assertEquals("xmpp3", losePower(3, "a restore"));

        replaceThirdNode();
        losePower(3, "a replacement");
    }

    private void install() throws Exception {
        guide.verify("xmpp cluster status", "3 of 3 up");
        guide.verify("trestle status", "(?s)(Floating address \\S+ on xmpp\\d\\s*\n.*){3}");
        guide.runThrough("trestle dns expected");
        company.publish(Files.readString(machines.home("xmpp1").resolve("records.zone")));
        guide.verify("trestle dns check", "SUCCESS");

        guide.runThrough("trestle pki csr");
        Path home = machines.home("xmpp1");
        company.sign(home.resolve("server.csr"), home.resolve("server.crt"));
        Files.copy(company.caCertificate(), home.resolve("bundle.crt"));
        guide.verify("trestle pki usage", "(?s)xmpp1: XMPP.*xmpp2: XMPP.*xmpp3: XMPP");
        NODES.forEach(node -> awaitOutput(node, "trestle turn", "TLS name *: (turn-)?" + node + "\\."));
        awaitOutput("xmpp1", "trestle dns check", "SUCCESS");
        secret = machines.run("xmpp1", "xmpp callbridge add cb1").replaceAll("(?s).*Secret *: (\\S+).*", "$1");

        guide.skipTo("trestle backup snapshot");
        guide.runThrough("trestle backup snapshot");
    }

    private void renewCertificate() throws Exception {
        String before = machines.run("xmpp1", "trestle pki usage").replaceAll("(?s).*SHA-256 *: (\\S+).*", "$1");
        Path renewed = scratch.resolve("renewed.crt");
        company.sign(machines.home("xmpp1").resolve("server.csr"), renewed);
        for (String node : NODES) {
            Files.writeString(machines.home(node).resolve("server.crt"), Files.readString(renewed));
            machines.run(node, "cp server.crt /etc/trestle/tls/");
        }
        awaitOutput("xmpp1", "trestle pki usage", "\\A(?!(?s:.*)" + before + ")(?s:.*)SHA-256");
    }

    /** Until keepalived runs again, the restored cluster must report the addresses that its backup names. */
    private void restore(String alreadyOff) throws Exception {
        for (String node : NODES) {
            if (!node.equals(alreadyOff)) {
                machines.powerOff(node);
            }
        }
        bootNew(NODES);
        guide.skipTo("# On each new node:");
        guide.runUpTo("systemctl restart keepalived");
        awaitOutput("xmpp2", "xmpp alarms", Pattern.quote(address(1) + ": no running node has it"));
        guide.runThrough("systemctl restart keepalived");
        awaitProtection();
    }

    private void replaceThirdNode() throws Exception {
        bootNew(List.of("xmpp3"));
        guide.skipTo("# On the new xmpp3:");
        guide.runUpTo("systemctl restart keepalived");
        awaitOutput("xmpp1", "xmpp alarms", "xmpp3 runs no keepalived");
        guide.runThrough("systemctl restart keepalived");
        awaitProtection();
    }

    private void bootNew(List<String> nodes) throws Exception {
        machines.lose(nodes);
        for (String node : nodes) {
            machines.reconnect(node);
        }
        machines.boot(nodes);
    }

    /** Drains each node that has another one's address, as the manual says. */
    private void spreadAddresses() {
        for (int number = 1; number <= 3; number++) {
            String holder = holderOf(number);
            if (!holder.equals("xmpp" + number)) {
                machines.run(holder, "trestle node drain");
                awaitOutput(holder, "trestle status", Pattern.quote(address(number) + " on xmpp" + number + "\n"));
                machines.run(holder, "trestle node drain off");
            }
        }
        awaitProtection();
    }

    private void awaitProtection() {
        awaitOutput("xmpp1", "trestle status", "(?s)3 of 3 up.*(Floating address \\S+ on xmpp\\d\n.*){3}");
        awaitOutput("xmpp1", "xmpp alarms", NO_ALARM);
    }

    /** Cuts the power of the machine that has an address, and returns its name. */
    private String losePower(int number, String maintenance) throws Throwable {
        String holder = holderOf(number);
        assertReset(number, "a power loss of " + holder + " after " + maintenance, () -> machines.powerOff(holder));
        return holder;
    }

    private void assertReset(int number, String cause, Executable fault) throws Throwable {
        List<String> others =
                NODES.stream().filter(node -> !node.equals(holderOf(number))).toList();
        List<Long> before = others.stream().map(this::recordedConnections).toList();
        try (RawClient bridge = connectBridge(number)) {
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> others + " know of the connection",
                    () -> others.stream()
                            .allMatch(node -> recordedConnections(node) != before.get(others.indexOf(node))));
            long begun = System.nanoTime();
            CompletableFuture<Duration> reset = CompletableFuture.supplyAsync(() -> {
                assertThrows(SocketException.class, () -> bridge.await("</stream:stream>"));
                return Duration.ofNanos(System.nanoTime() - begun);
            });
            fault.execute();
            String result = cause + " reset the idle bridge after " + reset.get();
            System.out.println("measured: " + result);
            assertTrue(reset.get().compareTo(MAX_RESET_TIME) <= 0, result);
        }
        connectBridge(number).close();
    }

    private RawClient connectBridge(int number) throws IOException {
        RawClient bridge = new RawClient(
                new DirectTls("xmpp-component").createSocket(),
                network.address(254),
                new InetSocketAddress(address(number), 5223));
        bridge.write(
                "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' to='"
                        + BRIDGE + "'>");
        String id = RawClient.attribute(bridge.await("<stream:stream[^>]*>"), "id");
        bridge.write("<handshake>" + TestComponent.digest(id + secret) + "</handshake>");
        bridge.await("<handshake");
        return bridge;
    }

    private long recordedConnections(String node) {
        String metrics =
                machines.inNetworkOf(node, "curl", "-fsSk", "--noproxy", "*", "https://127.0.0.1:8443/metrics");
        return (long) Double.parseDouble(metrics.replaceAll("(?s).*\nfloating_connections\\S* (\\S+).*", "$1"));
    }

    private String address(int number) {
        return network.address(30 + number);
    }

    private String holderOf(int number) {
        List<String> holders = NODES.stream()
                .filter(node ->
                        machines.inNetworkOf(node, "ip", "-brief", "address").contains(address(number) + "/"))
                .toList();
        assertEquals(1, holders.size(), () -> address(number) + " is on " + holders);
        return holders.get(0);
    }

    private void awaitOutput(String node, String command, String regex) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> command + " prints " + regex + " on " + node + ":\n" + machines.run(node, command + " || true"),
                () -> Pattern.compile(regex)
                        .matcher(machines.run(node, command + " || true"))
                        .find());
    }
}
