package org.trestle.feature.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.federation.FederatedNetwork.certificateFor;
import static org.trestle.feature.federation.FederationTest.chat;
import static org.trestle.server.TestCluster.await;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.feature.federation.policy.DomainRule;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.feature.federation.policy.FederationMode;
import org.trestle.server.Wire;

/** Tests which servers may federate, as the modes, the rules, the certificates and the address guard decide. */
@Tag("slow")
final class FederationAccessTest {
    private FederatedNetwork network;
    private Site a;
    private Wire alice;

    @BeforeEach
    void start() throws Exception {
        network = new FederatedNetwork();
        a = network.site("a.test", 1);
        alice = a.client(0, "alice");
    }

    @AfterEach
    void stop() throws Exception {
        alice.close();
        network.close();
    }

    private void exchange(Wire bob) throws IOException {
        bob.send(chat("alice@a.test/r", "in"));
        alice.until("<body>in<");
        alice.send(chat("bob@b.test/r", "out"));
        bob.until("<body>out<");
    }

    private void expectRefusal(Wire bob) throws IOException {
        alice.send(chat("bob@b.test/r", "out")).until("id=.mout. type=.error.*<remote-server-not-found");
        bob.send(chat("alice@a.test/r", "in")).until("id=.min. type=.error.*<remote-server-not-found");
    }

    @Test
    void whileFederationIsOffNoPortIsOpenAndNoConnectionIsMade() throws Exception {
        network.site("b.test", 1);
        await(a.settings.setMode(FederationMode.OFF));
        assertEquals(List.of(), a.status(0).listening());
        alice.send(chat("bob@b.test", 1)).until("<remote-server-not-found.*this server does not reach b.test");
        assertEquals(List.of(), network.attempts);
    }

    @Test
    void theAllowListAppliesInBothDirections() throws Exception {
        await(a.settings.setMode(FederationMode.ALLOW_LIST));
        Site b = network.site("b.test", 1);
        try (Wire bob = b.client(0, "bob")) {
            expectRefusal(bob);
            assertEquals(Set.of("b.test"), a.status(0).refusals().keySet());

            await(a.settings.setRule(DomainRule.of("b.test", true)));
            await(b.settings.setRule(
                    DomainRule.of("a.test", true))); // A change of its settings makes b.test retry at once.
            exchange(bob);
            alice.send("<iq type='get' id='p' to='conference.b.test'><ping xmlns='urn:xmpp:ping'/></iq>")
                    .until("id=.p. type=.result");
        }
    }

    @Test
    void denyingADomainClosesItsStreams() throws Exception {
        try (Wire bob = network.site("b.test", 1).client(0, "bob")) {
            exchange(bob);
            await(a.settings.setRule(DomainRule.of("b.test", false)));
            assertEquals(List.of(), a.status(0).streams());
            alice.send(chat("bob@b.test/r", "out")).until("id=.mout. type=.error");
            bob.send(chat("alice@a.test/r", "in")).until("id=.min. type=.error");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCertificateWithoutClientAuthAuthenticatesBySaslExternal(boolean directTls) throws Exception {
        network.directTls = directTls;
        try (Wire bob = network.site("b.test", 1, certificateFor("b.test").onlyFor(KeyPurposeId.id_kp_serverAuth))
                .client(0, "bob")) {
            exchange(bob);
            assertEquals(
                    List.of("EXTERNAL", "EXTERNAL"),
                    a.status(0).streams().stream()
                            .map(FederationStatus.StreamStatus::mechanism)
                            .toList());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"expired", "misnamed"})
    void anInvalidCertificateNeedsARuleAndThenDialback(String flaw) throws Exception {
        Site b = network.site(
                "b.test",
                1,
                flaw.equals("expired")
                        ? certificateFor("b.test").valid(Duration.ofDays(9), Duration.ofDays(-1))
                        : certificateFor("c.test"));
        try (Wire bob = b.client(0, "bob")) {
            expectRefusal(bob);

            await(a.settings.setRule(new DomainRule("b.test", true, null, false, true)));
            await(b.settings.setRule(DomainRule.of("a.test", true)));
            exchange(bob);
            assertEquals(
                    List.of("dialback"),
                    a.status(0).streams().stream()
                            .filter(stream -> !stream.initiated())
                            .map(FederationStatus.StreamStatus::mechanism)
                            .toList());
        }
    }

    @Test
    void aServerThatCannotBeReachedGetsItsRepliesOnItsOwnStream() throws Exception {
        Site b = network.site("b.test", 1);
        b.ports.set(0, 1);
        try (Wire bob = b.client(0, "bob")) {
            exchange(bob);
            assertEquals(1, a.status(0).streams().size());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.2", "10.1.2.3", "169.254.1.1", "fd00::1"})
    void dnsCannotDirectThisServerToAPrivateAddress(String address) throws Exception {
        network.hosts.put("inside.test", List.of(NetUtil.createInetAddressFromIpAddressString(address)));
        String error = alice.send(chat("x@inside.test", 1))
                .until("<message.*</message>")
                .group();
        assertTrue(error.contains("<remote-server-not-found") && !error.contains(address), error);
        assertEquals(List.of(), network.attempts);
    }

    @Test
    void aStaticRouteMayLeadToAPrivateAddress() throws Exception {
        Site b = network.site("b.test", 1);
        await(a.settings.setNetworks(List.of()));
        await(a.settings.setRule(
                new DomainRule("b.test", true, new DomainRule.Route("localhost", b.ports.get(0), true), true, true)));
        try (Wire bob = b.client(0, "bob")) {
            exchange(bob);
        }
    }

    @Test
    void theQueueOfAnUnreachableServerIsLimitedInSizeAndTime() throws Exception {
        network.hosts.put("down.test", List.of(NetUtil.createInetAddressFromIpAddressString("192.0.2.1")));
        await(a.settings.setLimit(FederationLimit.QUEUE_KIB, 16));
        for (int i = 1; i <= 2; i++) {
            alice.send("<message to='x@down.test' id='m" + i + "'><body>" + "x".repeat(10_000) + "</body></message>");
        }
        alice.until("id=.m2. type=.error.*?<resource-constraint");
        // Shorten the timeout only now, so that the first message cannot expire before the second one arrives.
        await(a.settings.setLimit(FederationLimit.QUEUE_SECONDS, 1));
        alice.until("id=.m1. type=.error.*?<remote-server-timeout");
    }

    @Test
    void invitationsUseTheLinksOfTheUserWhoSendsThem() throws Exception {
        await(a.settings.setLimit(FederationLimit.LINKS, 20));
        alice.send("<presence to='room@conference.a.test/alice'/>").until("<subject");
        String invitations = IntStream.range(0, 30)
                .mapToObj(i -> "<invite to='x@nowhere" + i + ".test'/>")
                .collect(Collectors.joining());
        alice.send("<message to='room@conference.a.test'><x xmlns='http://jabber.org/protocol/muc#user'>" + invitations
                + "</x></message>");
        // The room handles the stanzas of one sender in order.
        alice.send("<message type='groupchat' to='room@conference.a.test'><body>after</body></message>")
                .until("<body>after<");

        alice.send(chat("x@one.test", 1)).until("id=.m1. type=.error.*?<resource-constraint");
        try (Wire carol = a.client(0, "carol")) {
            carol.send(chat("x@two.test", 2)).until("<remote-server-not-found");
        }
    }

    @Test
    void theNumberOfLinksIsLimited() throws Exception {
        await(a.settings.setLimit(FederationLimit.LINKS, 1));
        alice.send(chat("x@one.test", 1)).until("<remote-server-not-found");
        alice.send(chat("x@two.test", 2)).until("<resource-constraint");
    }
}
