package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.pki.PemText;
import org.trestle.runtime.pki.TestCa;

/** Tests that the links, the DNS records and the certificate of a real node agree on its name. */
@Tag("slow")
@Tag("selection")
final class LinkHostTest {
    private final Map<String, byte[]> files = new ConcurrentHashMap<>();

    @TempDir
    Path place;

    private LoopbackDnsServer dns;
    private NodeUnderTest node;

    @BeforeEach
    void create() throws Exception {
        dns = new LoopbackDnsServer();
        node = new NodeUnderTest(place, "xmpp1", files).with("domain = example.com");
        node.with("listen.web = " + webPort());
    }

    @AfterEach
    void stop() {
        node.close();
        dns.close();
    }

    private int webPort() {
        return node.clientPort + 6;
    }

    private void start() throws Exception {
        dns.useOn(node.start().awaitServing());
    }

    private void install(NodeUnderTest on, String... names) throws Exception {
        TestCa root = TestCa.root("Root");
        TestCa.Issued issued = root.issue(new TestCa.CertificateSpec("CN=example.com", names));
        files.put("server.key", issued.keyPem());
        files.put("server.crt", PemText.write(issued.holder()));
        files.put("bundle.crt", PemText.write(root.certificate()));
        on.run("xmpp certs server.key server.crt bundle.crt");
    }

    /** Publishes the expected records and these. */
    private void publish(String more) throws IOException {
        dns.publish(node.run("dns expected") + more + "\n");
        node.run("dns flush");
    }

    private String linkHost() throws IOException {
        return URI.create(node.run("xmpp invite add").replaceAll("(?s).*?(https://\\S+).*", "$1"))
                .getHost();
    }

    private void assertWarns(String warning) throws IOException {
        NodeUnderTest.Result check = node.attempt("dns check");
        assertEquals(1, check.exit(), check.text());
        assertTrue(check.text().contains(warning), check.text());
    }

    @Test
    void linksNameTheNodeUnlessTheDomainLeadsToTheCluster() throws Exception {
        start();
        install(node, "example.com", "xmpp1.example.com");
        assertEquals("xmpp1.example.com", linkHost());
        publish("");
        node.run("dns check");
        assertEquals("xmpp1.example.com", linkHost());

        publish("example.com. 300 IN A 127.0.0.1");
        NodeUnderTest.until("the links name the domain", () -> {
            node.run("dns flush");
            return node.run("xmpp upload status").contains("https://example.com:");
        });
        node.run("dns check");

        // Another server has the domain's address, and must get no request.
        try (ServerSocketChannel website = ServerSocketChannel.open()) {
            website.bind(new InetSocketAddress("127.0.0.2", webPort())).configureBlocking(false);
            publish("example.com. 300 IN A 127.0.0.2");
            node.run("dns check");
            assertEquals("xmpp1.example.com", linkHost());
            assertNull(website.accept());
        }
    }

    @Test
    void linksKeepTheDomainBehindAProxy() throws Exception {
        node.with("web.proxies = [\"127.0.0.2/32\"]");
        start();
        install(node, "example.com", "xmpp1.example.com");
        publish("example.com. 300 IN A 127.0.0.2");
        node.run("dns check");
        assertEquals("example.com", linkHost());
    }

    @Test
    void theCheckReportsAHostThatTheCertificateForces() throws Exception {
        start();
        install(node, "example.com");
        assertEquals("example.com", linkHost());
        publish("");
        assertWarns("name example.com, which has no address");
        assertWarns("install a certificate that includes xmpp1.example.com");
        publish("example.com. 300 IN A 127.0.0.2");
        assertWarns("whose address 127.0.0.2 is not a known address of any node");
        publish("example.com. 300 IN A 127.0.0.1");
        node.run("dns check");
    }

    @Test
    void theRecordsHaveThePublicName() throws Exception {
        node.with("node.public-name = chat.example.net");
        start();
        NodeUnderTest.until("it is published", () -> node.run("dns expected").contains("chat.example.net"));
        assertEquals("chat.example.net", linkHost());
        publish("");
        node.run("dns check");
        dns.publish(node.run("dns expected").replace("chat.example.net", "xmpp1.example.com"));
        assertWarns("name chat.example.net, which has no address");
    }

    @Test
    void theCertificateOfAnotherNodeRaisesAnAlarm() throws Exception {
        start();
        try (NodeUnderTest second = new NodeUnderTest(place, "xmpp2", files)) {
            dns.useOn(second.start().awaitServing());
            second.join(node);
            install(second, "example.com", "xmpp1.example.com");
            String alarm = "is for xmpp1.example.com, the name of xmpp1, and not for xmpp2.example.com";
            NodeUnderTest.until(
                    "the alarm", () -> node.attempt("xmpp alarms").text().contains(alarm));
            install(second, "example.com");
            NodeUnderTest.until(
                    "its end", () -> !node.attempt("xmpp alarms").text().contains(alarm));
            assertFalse(node.attempt("xmpp alarms").text().contains("certificateNameMissing"));
        }
    }
}
