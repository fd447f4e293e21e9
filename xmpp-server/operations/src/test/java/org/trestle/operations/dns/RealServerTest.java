package org.trestle.operations.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.dns.DnsReply;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.dns.SrvTargets;
import org.trestle.net.dns.DnsClient;
import org.trestle.net.dns.ResolvConf;
import org.trestle.operations.dns.ExpectedRecords.ClusterTopology;
import org.trestle.operations.dns.ExpectedRecords.Node;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.settings.LocalDnsSettings;
import org.xbill.DNS.Type;

/** Tests against a real authoritative server, NSD from NLnet Labs, which listens only on a loopback address. */
@Timeout(120)
@Tag("system")
final class RealServerTest {
    private static final ClusterTopology SITE = new ClusterTopology(
            List.of("example.com"),
            List.of(new Node("xmpp1", "10.61.7.1", 5222, null, false, null)),
            5223,
            0,
            8443,
            List.of(),
            0);
    private static final int TRIES = 600;

    @TempDir
    Path directory;

    private Process server;
    private InetSocketAddress address;
    private DnsResolver resolver;

    @BeforeEach
    void start() throws Exception {
        Optional<Path> program = Stream.concat(
                        Stream.of(System.getenv("PATH").split(File.pathSeparator)), Stream.of("/usr/sbin"))
                .map(folder -> Path.of(folder, "nsd"))
                .filter(Files::isExecutable)
                .findFirst();
        Assumptions.assumeTrue(program.isPresent(), "nsd is not on this machine (.ci/run installs it)");
        try (DatagramSocket free = new DatagramSocket(0, InetAddress.getByName("127.0.0.1"))) {
            address = (InetSocketAddress) free.getLocalSocketAddress();
        }
        Files.writeString(directory.resolve("example.com.zone"), """
                $TTL 300
                @ IN SOA ns hostmaster 1 3600 600 86400 60
                @ IN NS ns
                ns IN A 127.0.0.1
                xmpp1 IN A 10.61.7.1
                alias IN CNAME xmpp1
                _xmpp-client._tcp IN SRV 0 1 5222 xmpp1
                _xmpp-client._tcp IN SRV 0 1 5222 alias
                """);
        Path config = Files.writeString(directory.resolve("nsd.conf"), """
                server:
                  server-count: 1
                  ip-address: 127.0.0.1@%d
                  username: ""
                  chroot: ""
                  zonesdir: "%2$s"
                  database: ""
                  logfile: "%2$s/nsd.log"
                  pidfile: "%2$s/nsd.pid"
                  xfrdfile: "%2$s/xfrd.state"
                  xfrdir: "%2$s"
                  zonelistfile: "%2$s/zone.list"
                remote-control:
                  control-enable: no
                zone:
                  name: example.com
                  zonefile: example.com.zone
                """.formatted(address.getPort(), directory));
        server = new ProcessBuilder(program.get().toString(), "-d", "-c", config.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile())
                .start();
        resolver = new DnsResolver(
                () -> LocalDnsSettings.SYSTEM_DEFAULT, () -> ResolvConf.of(List.of(address)), new DnsClient());
        awaitAnswer();
    }

    private void awaitAnswer() throws IOException {
        for (int i = 0; i < TRIES && server.isAlive(); i++) {
            // No sleep is needed, because each unanswered query waits for its timeout.
            if (resolver.query(address, DnsReply.name("ns.example.com"), Type.A)
                    .toCompletableFuture()
                    .join()
                    .answered()) {
                return;
            }
        }
        Path log = directory.resolve("nsd.log");
        throw new AssertionError("nsd does not respond: " + Files.readString(directory.resolve("output"))
                + (Files.exists(log) ? Files.readString(log) : ""));
    }

    @AfterEach
    void stop() throws InterruptedException {
        if (server != null) {
            server.destroy();
            if (!server.waitFor(10, TimeUnit.SECONDS)) {
                server.destroyForcibly();
            }
        }
    }

    @Test
    void parsesItsResponses() {
        SrvRepliesByResolver survey = SrvRepliesByResolver.of(resolver, ExpectedRecords.services(SITE), List.of())
                .toCompletableFuture()
                .join();
        List<DiagnosticFinding> found = DnsLinter.findings(
                survey, ExpectedRecords.lines(SITE), ClusterDnsTopologyProvider.addresses(SITE, resolver), List.of());
        assertEquals(2, found.size(), found::toString);
        assertTrue(found.get(0).description().contains("alias.example.com) names an alias (CNAME)"), found::toString);
        assertTrue(
                found.get(1).description().contains("_xmpp-component._tcp.example.com has no SRV record")
                        && found.get(1).description().endsWith("says NXDOMAIN, and may be cached for 1 min 0 s"),
                found::toString);
        SrvTargets places = SrvTargets.of(resolver, "_xmpp-client._tcp.example.com")
                .toCompletableFuture()
                .join();
        assertEquals(2, places.all().size());
        places.all()
                .forEach(place ->
                        assertEquals("10.61.7.1", place.addresses().get(0).getHostAddress()));
    }
}
