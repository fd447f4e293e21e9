package org.trestle.admin.capability;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.admin.capability.HttpsOrigin.Destination;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.pki.TestCa;

final class HttpsOriginTest {
    @ParameterizedTest
    @CsvSource({
        "example.com, xmpp.example.com example.com, , example.com",
        "example.com, example.com node1.example.com, , node1.example.com",
        "example.com, node2.example.com node1.example.com, , node1.example.com",
        "example.com, example.com *.example.com, , example.com",
        "example.com, example.com 192.0.2.1, , 192.0.2.1",
        "example.com, *.example.com xmpp.example.com, , xmpp.example.com",
        "example.com, *.example.com, , node1.example.com",
        "chat.example.com, *.example.com, , chat.example.com",
        "example.com, *.example.net, , node1.example.net",
        "example.com, *.example.org, , 192.0.2.1",
        "example.com, example.com, 203.0.113.5, example.com",
        "example.com, example.com 203.0.113.5, 203.0.113.5, 203.0.113.5",
        "example.com, example.com 2001:db8:0:0:0:0:0:5, 2001:db8::5, [2001:db8::5]",
        "example.com, 192.0.2.1, 203.0.113.5, 203.0.113.5",
        "example.com, localhost 127.0.0.1 xmpp.example.com, , xmpp.example.com",
        "example.com, example.com, node1.example.com, node1.example.com",
        "bücher.example, xn--bcher-kva.example, , xn--bcher-kva.example"
    })
    void linksNameAHostThatTheCertificateCovers(
            String domain, String certified, @Nullable String publicName, String expected) throws Exception {
        X509Certificate certificate = TestCa.root("Test CA")
                .issue(new TestCa.CertificateSpec("CN=node", certified.split(" ")))
                .certificate();
        AdvertisedAddress address = AdvertisedAddress.configured("192.0.2.1", "trestle.node.address");
        HttpsOrigin origin = new HttpsOrigin(
                new NodeConfig.Identity("node1.example.net", address, 5222, 5290, publicName, 8443, 5223, 0, 5269),
                () -> null,
                host -> certificate);
        assertEquals("https://" + expected + ":8443", origin.certified(domain));

        HttpsOrigin behindEdge = new HttpsOrigin(origin.node(), () -> "https://edge.example", host -> certificate);
        assertEquals("https://edge.example", behindEdge.certified(domain));
        assertEquals("https://" + expected + ":8443", behindEdge.ownCertified(domain));
    }

    @ParameterizedTest
    @CsvSource({
        // The certificate's names, those that lead to the cluster, those that lead elsewhere, and the host of the
        // links.
        "example.com node1.example.com, example.com node1.example.com, '', example.com",
        "example.com node1.example.com, node1.example.com, example.com, node1.example.com",
        "example.com node1.example.com, '', example.com node1.example.com, node1.example.com",
        "example.com node1.example.com, '', example.com, example.com",
        "example.com *.example.com, node1.example.com, '', node1.example.com",
        "example.com *.example.com, example.com, '', example.com",
        "example.com chat.example.com, chat.example.com, example.com, chat.example.com",
        "example.com node2.example.com node1.example.com, node2.example.com node1.example.com, '', node1.example.com",
        "example.com, node1.example.com, example.com, example.com"
    })
    void linksNameAHostThatLeadsToTheCluster(String certified, String here, String elsewhere, String expected)
            throws Exception {
        X509Certificate certificate = TestCa.root("Test CA")
                .issue(new TestCa.CertificateSpec("CN=node", certified.split(" ")))
                .certificate();
        Map<String, Destination> known = new HashMap<>();
        Stream.of(here.split(" ")).forEach(host -> known.put(host, Destination.CLUSTER));
        Stream.of(elsewhere.split(" ")).forEach(host -> known.put(host, Destination.ELSEWHERE));
        AdvertisedAddress address = AdvertisedAddress.configured("192.0.2.1", "trestle.node.address");
        HttpsOrigin origin = new HttpsOrigin(
                new NodeConfig.Identity("node1", address, 5222, 5290, null, 8443, 5223, 0, 5269),
                () -> null,
                host -> certificate,
                () -> known);
        assertEquals("https://" + expected + ":8443", origin.certified("example.com"));
    }
}
