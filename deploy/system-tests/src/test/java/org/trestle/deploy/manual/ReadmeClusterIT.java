package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.install.SystemdMachines;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.AdvertisedRelays;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.support.client.TestComponent;
import org.trestle.deploy.upgrade.ReleasedBuild;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.RelayProbe;
import org.trestle.turn.probe.RelayProbeResult;

/**
 * Runs the README's commands on three machines that have systemd, Docker's bridge and the Debian package with its own
 * configuration. Only the subnet, the token and the prompt for a password are substituted. With {@code -Dtrestle.golden=write}, the test
 * records the README's sample status.
 */
@Tag("system")
@Tag("selection")
@Timeout(900)
final class ReadmeClusterIT {
    private static final Path README = Path.of("..", "README.md");
    private static final Pattern LINE = Pattern.compile("(.+?)\\s+# on (.+)");
    private static final Pattern NODE = Pattern.compile("node(\\d)");
    private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.0\\.1(\\d)");
    private static final int FORWARDED_PORT = 5348;

    /** The README shows the beginning of the status, which does not depend on the time, the node IDs, the build or the memory. */
    private static final String STATUS_EXCERPT = "(?s)\\A.*?\nQuorum:[^\n]*";

    private final TestResources closing = new TestResources();
    private Namespaces network;

    @TempDir
    private Path scratch;

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    @Test
    void theCommandsFormAClusterThatCarriesStanzasAndMedia() throws Exception {
        Programs.need("ip", "systemd-nspawn");
        network = closing.add(Namespaces.open());
        SystemdMachines machines = closing.add(new SystemdMachines(network, scratch));
        machines.bootAll();
        for (int node : SystemdMachines.ALL) {
            machines.copy(node, ReleasedBuild.debian(NodeProcess.DISTRIBUTION.resolveSibling(".")));
        }
        String readme = ADDRESS.matcher(Files.readString(README))
                .replaceAll(address -> network.address(Integer.parseInt(address.group(1))));
        TutorialPage.Step step = TutorialPage.steps(readme).get(0);
        StringBuilder transcript = new StringBuilder();
        String output = "";
        for (String line : step.commands().lines().toList()) {
            Matcher parts = LINE.matcher(line);
            assertTrue(parts.matches(), () -> "the README does not say where to run " + line);
            String command = parts.group(1);
            if (command.endsWith(" TOKEN")) {
                // The previous command must have printed the README's address.
                command = find(Pattern.quote(command.replace("TOKEN", "")) + "\\S+", output)
                        .group();
            }
            if (command.startsWith("xmpp user add ")) {
                command = "echo 'her password' | " + command + " --password-file -";
            }
            for (Matcher node = NODE.matcher(parts.group(2)); node.find(); ) {
                output = machines.run(Integer.parseInt(node.group(1)), command);
                System.out.println(node.group() + "# " + command + "\n" + output);
                transcript.append(output);
            }
        }
        String status = find(STATUS_EXCERPT, output).group();
        if ("write".equals(System.getProperty("trestle.golden"))) {
            recordStatus(status);
        } else {
            assertEquals(
                    step.expected(),
                    status.lines().toList(),
                    "the README's status is out of date; run this test with -Dtrestle.golden=write");
        }

        String domain = find("Domain\\s*: (\\S+)", transcript).group(1);

        TestClient alice = closing.add(
                TestClient.login(new InetSocketAddress(network.address(3), 5222), domain, "alice", "her password"));
        String bridge = find("Callbridge\\s*: (\\S+)", transcript).group(1) + "." + domain;
        // The connector listens on node1's loopback address, which this test cannot reach by itself.
        machines.run(
                1,
                "systemd-run --socket-property=ListenStream=%d /usr/lib/systemd/systemd-socket-proxyd %s"
                        .formatted(
                                FORWARDED_PORT,
                                find("`(127\\.0\\.0\\.1:\\d+)`", readme).group(1)));
        exchangeStanzas(alice, bridge, find("Secret\\s*: (\\S+)", transcript).group(1));
        relayPackets(alice);
    }

    private void recordStatus(String excerpt) throws IOException {
        String status = excerpt;
        for (int node : SystemdMachines.ALL) {
            status = status.replace(network.address(node) + ":", "10.0.0.1" + node + ":");
        }
        String readme = Files.readString(README);
        Matcher sample = find("(?s)```text\n(.*?)\n```", readme);
        Files.writeString(README, readme.substring(0, sample.start(1)) + status + readme.substring(sample.end(1)));
    }

    private void exchangeStanzas(TestClient alice, String bridge, String secret) throws Exception {
        TestComponent component = closing.add(TestComponent.connect(
                new Socket(), new InetSocketAddress(network.address(1), FORWARDED_PORT), bridge, secret));
        component.message(alice.jid(), "1", "from the bridge");
        alice.awaitBody("from the bridge");
        alice.message(bridge, "from the client");
        component.awaitText("from the client");
    }

    private void relayPackets(TestClient alice) {
        List<AdvertisedRelays.Service> relays = AdvertisedRelays.of(alice).await(3).stream()
                .sorted(Comparator.comparing(AdvertisedRelays.Service::host))
                .toList();
        assertEquals(
                List.of(network.address(1), network.address(2), network.address(3)),
                relays.stream().map(AdvertisedRelays.Service::host).toList());
        for (AdvertisedRelays.Service relay : relays) {
            RelayProbeResult result =
                    new RelayProbe(relay.login(), new SecureRandom(), 80).run(target(relays.get(0)), target(relay));
            assertEquals(RelayProbeResult.Outcome.RELAYED, result.outcome(), result.message());
        }
    }

    private static ProbeTarget target(AdvertisedRelays.Service relay) {
        return new ProbeTarget(
                relay.host(), new InetSocketAddress(relay.host(), relay.port()), ProbeTarget.Protocol.UDP);
    }

    private static Matcher find(String regex, CharSequence text) {
        Matcher found = Pattern.compile(regex).matcher(text);
        assertTrue(found.find(), () -> regex + " in:\n" + text);
        return found;
    }
}
