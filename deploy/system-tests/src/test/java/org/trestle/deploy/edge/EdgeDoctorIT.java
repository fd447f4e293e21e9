package org.trestle.deploy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.trestle.deploy.edge.DmzNetwork.NODES;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.edge.DmzNetwork.Segment;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.FakeTime;
import org.trestle.deploy.support.client.RelayedCall;

/**
 * Scenario 14: each case introduces one fault, and the doctor must name its cause in the first line. The doctor reports refusals for
 * some time after they have happened, so the cases that cause them run last.
 */
@Tag(EdgeScenarios.EXTENDED)
final class EdgeDoctorIT extends EdgeScenarios {
    private static final Duration TIMEOUT = Duration.ofSeconds(Long.getLong("trestle.doctor-seconds", 60));
    private static final String OTHER_NAME = "www.example.net";

    /** A change to the site. */
    private interface Fault {
        void introduce() throws IOException;
    }

    /** Verifies that the doctor names the cause after the fault, and not before it. */
    private void assertNamedFirst(String cause, Fault fault) throws IOException {
        Pattern pattern = Pattern.compile(cause);
        assertFalse(pattern.matcher(firstLine(doctor())).find(), this::doctor);
        fault.introduce();
        AtomicReference<String> report = new AtomicReference<>("");
        Await.untilTrue(TIMEOUT, () -> "the first line matches " + cause + ":\n" + report, () -> {
            report.set(doctor());
            return pattern.matcher(firstLine(report.get())).find();
        });
        System.out.println("doctor: " + firstLine(report.get()));
    }

    private String doctor() {
        return site.tryConsole("node1", "xmpp doctor").text();
    }

    private static String firstLine(String text) {
        return text.lines().findFirst().orElse("");
    }

    @Test
    void scenario14aTunnelRefused() throws IOException {
        assertNamedFirst("edge dmz2 .* is refused", () -> site.service("dmz2").kill());
    }

    @Test
    void scenario14bTunnelTimedOut() throws IOException {
        assertNamedFirst("tunnel .* timed out", () -> network.blockAtInnerRouter("tcp dport 5291"));
    }

    @Test
    void scenario14cWrongKeyAfterAReinstallation() throws IOException {
        try {
            assertNamedFirst("edge dmz2 .* wrong key", () -> {
                site.service("dmz2").stop();
                DmzNetwork.execute("rm", "-r", site.directory.resolve("dmz2").toString());
                site.initEdge("dmz2", List.of());
                site.restartEdge("dmz2", "", List.of());
            });
        } finally {
            site.enrollAgain("dmz2", network.address(Segment.INNER, "dmz2"));
        }
    }

    @Test
    void scenario14dNoBridge() throws IOException {
        assertNamedFirst("call bridge", () -> site.service(DmzSite.BRIDGE).stop());
    }

    @Test
    void scenario14eInnerNameResolvesToTheEdge() throws IOException {
        assertWrongRecordNamed(
                "node2\\S* resolves to edge dmz1",
                network.address(Segment.INSIDE, "node2"),
                site.publicAddress("dmz1"));
    }

    @Test
    void scenario14fFaultySrvRecords() throws IOException {
        assertWrongRecordNamed("_xmpp.* names port 5333", " 5222 ", " 5333 ");
    }

    private void assertWrongRecordNamed(String cause, String correct, String wrong) throws IOException {
        // Without a forward zone, the node uses Java's resolver, whose cache "dns flush" does not clear.
        site.tryConsole("node1", "trestle dns add forwardzone . " + network.testAddress(Segment.INSIDE));
        List<String> records = site.insideRecords();
        try {
            assertNamedFirst(
                    cause,
                    () -> site.publishInside(records.stream()
                            .map(record -> record.replace(correct, wrong))
                            .toList()));
        } finally {
            site.publishInside(records);
        }
    }

    @Test
    void scenario14gSelfSignedCertificate() throws IOException {
        try {
            assertNamedFirst(OTHER_NAME + ".*self-signed", () -> site.console("trestle edge publish " + OTHER_NAME));
        } finally {
            site.console("trestle edge unpublish " + OTHER_NAME);
        }
    }

    @Test
    void scenario14hCertificateLacksTheName() throws IOException {
        String publish = "trestle edge publish %s %s/join.key %2$s/join.crt %2$s/root.crt --force"
                .formatted(OTHER_NAME, site.directory);
        try {
            assertNamedFirst(OTHER_NAME + ".*certificate", () -> site.consoleClient("node1", publish));
        } finally {
            site.tryConsole("node1", "trestle edge unpublish " + OTHER_NAME);
        }
    }

    @Test
    void scenario14iClockDifference() throws IOException {
        assumeTrue(FakeTime.isInstalled(), "libfaketime is not installed (.ci/run installs it)");
        try (FakeTime clock = new FakeTime()) {
            clock.add((int) Duration.ofHours(1).toSeconds());
            try {
                assertNamedFirst("clock of edge dmz2 .* ahead", () -> site.restartEdge("dmz2", "", clock.wrapper()));
            } finally {
                site.service("dmz2").kill();
            }
        }
    }

    @Test
    void scenario14jInnerTurnPortBlocked() throws IOException {
        assertNamedFirst("UDP port 3478 of the inner .* blocked", () -> network.blockAtInnerRouter("udp dport 3478"));
    }

    @Test
    void scenario14kCredentialsRefused() throws IOException {
        try {
            assertNamedFirst(
                    "relay of edge .* refuses .*credentials",
                    () -> site.console("trestle turn short_term_credentials_mode disable"));
        } finally {
            site.console("trestle turn short_term_credentials_mode enable");
        }
    }

    @Test
    void scenario14lNoServingNode() throws IOException {
        try {
            assertNamedFirst(
                    "no serving node|XMPP is disabled",
                    () -> NODES.forEach(node -> site.console(node, "xmpp disable")));
        } finally {
            NODES.forEach(node -> site.console(node, "xmpp enable"));
        }
    }

    @Test
    void scenario14mWrongPublicAddress() throws IOException {
        String option = "trestle.edge.public-address = " + network.prefix(Segment.INTERNET) + "77";
        assertNamedFirst("edge dmz1 .*wrong public address", () -> site.restartEdge("dmz1", option, List.of()));
    }

    @Test
    void scenario14nUnpublishedName() throws IOException {
        assertNamedFirst("unpublished name .meet.example.net", () -> {
            try (SSLSocket socket = through("dmz1").tls(OutsideClient.HTTPS_PORT, "meet.example.net")) {
                assertThrows(IOException.class, socket::startHandshake);
            }
        });
        site.service("dmz1").stop(); // The edge remembers the refusal until it restarts.
    }

    @Test
    void scenario14oRetiredKeyEpoch() throws IOException {
        OutsideClient client = through("dmz1");
        OutsideClient.RelayLogin login = client.relayLogin(USER, client.host());
        assertNamedFirst("error 401.*(epoch|retired)", () -> {
            site.console("trestle turn credentials rotate");
            site.console("trestle turn credentials retire 1");
            site.awaitOutput("node1", "trestle edge status dmz1", "key epochs \\[2]");
            try (RelayedCall allocation =
                    RelayedCall.open(client.host(), OutsideClient.TURN_PORT, login.username(), login.password())) {
                assertEquals(401, allocation.code());
            }
        });
        site.service("dmz1").stop();
    }

    /** The doctor cannot see the outer firewall, so it needs the report of the outside probe. */
    @Test
    void scenario14pRelayRangeBlocked() throws IOException {
        assertNamedFirst("firewall drops inbound UDP 24000-29999", () -> {
            network.blockAtOuterRouter("ct direction original udp dport 24000-29999");
            String ticket = find("ticket-\\S+", site.console("trestle probe ticket"));
            List<String> probe = List.of(
                    "probe",
                    "outside",
                    ticket,
                    "--ca",
                    site.directory.resolve("root.crt").toString());
            // The probe exits with 1, because it finds the fault.
            List<String> host = Stream.concat(
                            network.on(DmzNetwork.GUEST).stream(), Stream.of("sh", "-c", "\"$@\"; true", "sh"))
                    .toList();
            String output = DmzNetwork.execute(HostService.command(host, probe).toArray(String[]::new));
            System.out.print(output);
            find("The cluster has received these results", output);
        });
    }

    private static String find(String regex, String text) {
        Matcher match = Pattern.compile(regex).matcher(text);
        assertTrue(match.find(), text);
        return match.group();
    }
}
