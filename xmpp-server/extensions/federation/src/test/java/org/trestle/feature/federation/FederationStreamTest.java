package org.trestle.feature.federation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.feature.federation.stream.ServerStreamElements;
import org.trestle.server.Wire;

/** Tests what the server-to-server port does with a peer that writes raw XML. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class FederationStreamTest {
    private static final String SM = " xmlns='urn:xmpp:sm:3'";

    private FederatedNetwork network;
    private Site a;

    @BeforeAll
    void start() throws Exception {
        network = new FederatedNetwork();
        a = network.site("a.test", 2);
    }

    @AfterAll
    void stop() throws Exception {
        network.close();
    }

    private static String header(String from, String to) {
        return ServerStreamElements.header(from, to, null);
    }

    private Wire bidirectional(String domain) throws Exception {
        return a.authenticatedServer(0, domain, "<bidi xmlns='urn:xmpp:bidi'/>");
    }

    private static String message(String from, String to, Object body) {
        return "<message from='" + from + "' to='" + to + "' type='chat' id='m'><body>" + body + "</body></message>";
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<message from='x@b.test' to='y@a.test'/>",
                "<db:result from='b.test' to='a.test'>key</db:result>"
            })
    void nothingIsAcceptedWithoutTls(String element) throws Exception {
        try (Wire peer = new Wire(new InetSocketAddress(InetAddress.getLoopbackAddress(), a.ports.get(0)))) {
            peer.send(header("b.test", "a.test")).until("<required/></starttls></stream:features>");
            peer.send(element).until("<policy-violation");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "a.test, a.test, policy-violation",
        "conference.a.test, a.test, policy-violation",
        "cb1.a.test, a.test, policy-violation",
        "b.test, cb1.a.test, host-unknown",
        "b.test, other.test, host-unknown"
    })
    void aPeerCannotClaimALocalDomainOrReachACallBridge(String from, String to, String condition) throws Exception {
        try (Wire peer = a.encryptedServer(0, from)) {
            peer.send(header(from, to)).until("<" + condition);
        }
    }

    @Test
    void aCertificateForAnotherDomainGetsNeitherExternalNorDialback() throws Exception {
        network.site("victim.test", 1);
        try (Wire peer = a.encryptedServer(0, "b.test")) {
            assertFalse(peer.send(header("victim.test", "a.test"))
                    .until("<stream:features>.*</stream:features>")
                    .group()
                    .contains("EXTERNAL"));
            peer.send("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='EXTERNAL'>=</auth>")
                    .until("<invalid-mechanism");
            peer.send("<db:result from='victim.test' to='a.test'>guessed&lt;</db:result>")
                    .until("<db:result[^>]*type=.invalid");
            peer.send(message("x@victim.test", "y@a.test", 1)).until("<not-authorized");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "<message from='admin@a.test' to='y@a.test'/> | invalid-from",
                "<message from='x@sub.b.test' to='y@a.test'/> | invalid-from",
                "<message from='x@b.test' to='y@c.test'/> | host-unknown",
                "<message from='x@b.test' to='cb1.a.test'/> | host-unknown",
                "<message to='y@a.test'/> | improper-addressing",
                "<message from='x@b.test'/> | improper-addressing",
                "<unknown/> | unsupported-stanza-type",
                "<a xmlns='urn:xmpp:sm:3' h='1'/> | bad-format",
                "<message></iq> | not-well-formed"
            })
    void anInvalidElementEndsTheStream(String element, String condition) throws Exception {
        try (Wire peer = a.authenticatedServer(0, "b.test", "")) {
            peer.send(element).until("<" + condition);
        }
    }

    @Test
    void aStanzaOfHalfAMebibyteIsAccepted() throws Exception {
        try (Wire recipient = a.client(1, "large");
                Wire peer = a.authenticatedServer(0, "large.test", "")) {
            peer.send(message("x@large.test", "large@a.test/r", "x".repeat(500_000) + "end"));
            recipient.until("end</body>");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"urn:xmpp:bidi", "urn:xmpp:features:bidi"})
    void repliesUseABidirectionalStreamRequestedInEitherNamespace(String namespace) throws Exception {
        String domain = "bidi" + namespace.length() + ".test";
        try (Wire peer = a.authenticatedServer(0, domain, "<bidi xmlns='" + namespace + "'/>")) {
            peer.send("<iq type='get' id='p' from='" + domain + "' to='a.test'><ping xmlns='urn:xmpp:ping'/></iq>")
                    .until("id=.p. type=.result");
        }
    }

    @Test
    void aStreamIsResumedOnAnotherNodeButOnlyByItsOwnDomain() throws Exception {
        try (Wire first = a.authenticatedServer(0, "resume.test", "");
                Wire thief = a.authenticatedServer(1, "thief.test", "");
                Wire second = a.authenticatedServer(1, "resume.test", "")) {
            String id = first.send("<enable" + SM + " resume='true'/>")
                    .until("<enabled[^>]* id=.(\\w+)")
                    .group(1);
            first.send("<presence from='x@resume.test/r' to='y@a.test'/>".repeat(3) + "<r" + SM + "/>")
                    .until("<a[^>]* h=.3.");
            String resume = "<resume" + SM + " previd='" + id + "' h='0'/>";
            thief.send(resume).until("<failed");
            second.send(resume).until("<resumed[^>]* h=.3.");
        }
    }

    @Test
    void aDomainThatExceedsItsQuotaIsRefusedWhileOthersAreServed() throws Exception {
        await(a.settings.setLimit(FederationLimit.STORED_MIB, 1));
        try (Wire recipient = a.client(1, "quota");
                Wire greedy = bidirectional("greedy.test");
                Wire subdomain = bidirectional("other.greedy.test");
                Wire modest = bidirectional("modest.test")) {
            for (int i = 0; i < 5; i++) {
                greedy.send(message("x@greedy.test", "quota@a.test/r", "x".repeat(200_000) + i));
                recipient.until(i + "</body>");
            }
            greedy.send(message("x@greedy.test", "quota@a.test/r", "x".repeat(200_000)))
                    .until("<resource-constraint.*daily quota");
            subdomain
                    .send(message("x@other.greedy.test", "quota@a.test/r", "x".repeat(200_000)))
                    .until("<resource-constraint.*daily quota");
            modest.send(message("x@modest.test", "quota@a.test/r", "x".repeat(200_000) + "modest"));
            recipient.until("modest</body>");
        } finally {
            await(a.settings.setLimit(FederationLimit.STORED_MIB, FederationLimit.STORED_MIB.defaultValue()));
        }
    }

    @Test
    void aDomainThatExceedsItsRateIsSlowedDownAndLosesNothing() throws Exception {
        await(a.settings.setLimit(FederationLimit.RATE_KIB, 16));
        try (Wire recipient = a.client(1, "rate");
                Wire peer = a.authenticatedServer(0, "fast.test", "")) {
            double before = a.counted("rate-limited");
            // The burst is 64 KiB, and a message counts three times.
            peer.send(message("x@fast.test", "rate@a.test/r", "x".repeat(23_000))
                    + message("x@fast.test", "rate@a.test/r", "last"));
            recipient.until("x</body>.*last</body>");
            assertTrue(a.counted("rate-limited") > before);
        } finally {
            await(a.settings.setLimit(FederationLimit.RATE_KIB, FederationLimit.RATE_KIB.defaultValue()));
        }
    }

    @Test
    void theStanzasOfASlowedServerOutlastItsConnection() throws Exception {
        await(a.settings.setLimit(FederationLimit.RATE_KIB, 16));
        try (Wire recipient = a.client(1, "left")) {
            try (Wire peer = a.authenticatedServer(0, "leaving.test", "")) {
                peer.send(message("x@leaving.test", "left@a.test/r", "x".repeat(23_000))
                        + message("x@leaving.test", "left@a.test/r", "more").repeat(20)
                        + message("x@leaving.test", "left@a.test/r", "last"));
                recipient.until("x</body>");
            }
            recipient.until("last</body>");
        } finally {
            await(a.settings.setLimit(FederationLimit.RATE_KIB, FederationLimit.RATE_KIB.defaultValue()));
        }
    }
}
