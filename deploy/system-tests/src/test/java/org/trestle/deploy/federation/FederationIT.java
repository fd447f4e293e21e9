package org.trestle.deploy.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.federation.FederationSite.DOMAIN;
import static org.trestle.deploy.federation.FederationSite.NODES;
import static org.trestle.deploy.federation.FederationSite.chat;
import static org.trestle.deploy.federation.FederationSite.exchange;
import static org.trestle.deploy.federation.FederationSite.tag;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.RawClient;

/**
 * Federates a cluster with real Prosody and ejabberd. The cases share one {@link FederationSite}, so those that stop servers
 * come last. {@code deploy/federation-scenarios} also runs the extended cases.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("system")
final class FederationIT {
    private static final String JOIN = "'><x xmlns='http://jabber.org/protocol/muc'/></presence>";
    private static final String PUBSUB = "<pubsub xmlns='http://jabber.org/protocol/pubsub'>";

    private FederationSite site;
    private @Nullable String lost;

    @BeforeAll
    void start() throws Exception {
        site = new FederationSite();
        site.start();
        for (String node : NODES) {
            assertFalse(site.hosts.listens(node, 5269), "the port is open although federation is off");
        }
        site.console("xmpp federation mode open");
        String refused =
                site.tryConsole("node1", "probe server prosody.example").text();
        assertTrue(refused.contains("which is not public"), refused);
        site.federate();
    }

    @AfterAll
    void stop() throws Exception {
        site.close();
    }

    @Order(1)
    @ParameterizedTest
    @CsvSource({
        "prosody.example, EXTERNAL", "prosody-direct.example, EXTERNAL", "prosody-serverauth.example, EXTERNAL",
        "ejabberd.example, EXTERNAL", "ejabberd-direct.example, EXTERNAL", "ejabberd-serverauth.example, EXTERNAL"
    })
    void messagesPassInBothDirections(String domain, String mechanism) throws Exception {
        try (RawClient alice = site.localUser("node2", "alice", DOMAIN);
                RawClient bob = site.remoteUser("bob", domain)) {
            // The peer connects first, so that its own stream is tested even if it supports bidirectional ones.
            exchange(bob, alice);
        }
        String probe = site.console("probe server " + domain);
        assertTrue(probe.contains("has accepted " + DOMAIN + " by " + mechanism), probe);
        assertEquals(domain.contains("-direct"), probe.contains("direct TLS"), probe);
        assertTrue(site.console("xmpp federation links " + domain).contains(": up since"));
    }

    @Order(2)
    @ParameterizedTest
    @CsvSource({
        "prosody-expired.example, the certificate expired", "prosody-misnamed.example, the certificate is not for",
        "ejabberd-expired.example, the certificate expired", "ejabberd-misnamed.example, the certificate is not for"
    })
    void anInvalidCertificateIsRefusedInBothDirections(String domain, String cause) throws Exception {
        try (RawClient alice = site.localUser("node3", "alice", DOMAIN);
                RawClient bob = site.remoteUser("bob", domain)) {
            alice.write(chat(bob.jid(), "out"));
            alice.await("remote-server-not-found");
            bob.write(chat(alice.jid(), "in"));
            bob.await(tag("message", "type", "error"));
        }
        AdminSocket.Answer probe = site.tryConsole("node1", "probe server " + domain);
        assertTrue(probe.exit() == 1 && probe.text().contains("FAILURE: " + cause), probe.text());
        site.awaitOutput(
                "node1", "xmpp federation links " + domain, "refused " + domain + ": dialback failed: " + cause);
    }

    @Order(3)
    @ParameterizedTest
    @ValueSource(strings = {"prosody.example", "ejabberd.example"})
    void usersSubscribeToPresenceAndReadPepNodes(String domain) throws Exception {
        try (RawClient carol = site.remoteUser("carol", domain)) {
            String jid;
            try (RawClient alice = site.localUser("node1", "alice", DOMAIN)) {
                jid = alice.jid();
                subscribe(alice, carol);
                subscribe(carol, alice);
                readPepNode(alice, carol);
                readPepNode(carol, alice);
            }
            carol.await(tag("presence", "from", jid, "type", "unavailable"));
        }
    }

    private static String bare(RawClient client) {
        return client.jid().replaceFirst("/.*", "");
    }

    private static void subscribe(RawClient watcher, RawClient contact) throws IOException {
        watcher.write("<presence to='" + bare(contact) + "' type='subscribe'/>");
        contact.await(tag("presence", "from", bare(watcher), "type", "subscribe"));
        contact.write("<presence to='" + bare(watcher) + "' type='subscribed'/>");
        watcher.await(tag("presence", "from", contact.jid()));
    }

    private static void readPepNode(RawClient owner, RawClient reader) throws IOException {
        String node = "eu.siacs.conversations.axolotl.devicelist";
        owner.write(
                "<iq type='set' id='publish'>" + PUBSUB + "<publish node='" + node
                        + "'><item id='current'><list xmlns='eu.siacs.conversations.axolotl'><device id='4711'/></list></item></publish></pubsub></iq>");
        assertTrue(owner.await(tag("iq", "id", "publish")).contains("result"));
        reader.write("<iq type='get' id='read' to='" + bare(owner) + "'>" + PUBSUB + "<items node='" + node
                + "'/></pubsub></iq>");
        String items = reader.await(tag("iq", "id", "read") + ".*?</iq>");
        assertTrue(items.contains("4711"), items);
    }

    @Order(4)
    @ParameterizedTest
    @CsvSource({
        "prosody.example, conference.trestle.example", "ejabberd.example, conference.trestle.example",
        "prosody.example, conference.prosody.example", "ejabberd.example, conference.ejabberd.example"
    })
    void usersOfBothServersTalkInARoom(String domain, String service) throws Exception {
        String room = domain.replace('.', '-') + "@" + service;
        RawClient alice = site.localUser("node3", "alice", DOMAIN);
        RawClient dave = site.remoteUser("dave", domain);
        try (RawClient owner = service.endsWith(DOMAIN) ? alice : dave) {
            try (RawClient guest = service.endsWith(DOMAIN) ? dave : alice) {
                owner.write("<presence to='" + room + "/owner" + JOIN);
                owner.await("<subject");
                owner.write(
                        "<iq type='set' id='unlock' to='" + room
                                + "'><query xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' type='submit'/></query></iq>");
                owner.await(tag("iq", "id", "unlock"));
                guest.write("<presence to='" + room + "/guest" + JOIN);
                guest.await("<subject");
                guest.write("<message to='" + room + "' type='groupchat'><body>hello</body></message>");
                owner.await("<body>hello</body>");
                owner.write("<message to='" + room + "' type='groupchat'><body>welcome</body></message>");
                guest.await("<body>welcome</body>");
            }
            owner.await(tag("presence", "from", room + "/guest", "type", "unavailable"));
        }
    }

    /** Each backlog is several seconds' worth of the peer's rate limit, and outlasts the queue's timeout. */
    @Order(4)
    @ParameterizedTest
    @CsvSource({"prosody.example, 100", "ejabberd.example, 600"})
    void aBacklogForAPeerWithARateLimitArrivesOnceAndInOrder(String domain, int messages) throws Exception {
        try (RawClient alice = site.localUser("node2", "alice", DOMAIN);
                RawClient bob = site.remoteUser("bob", domain)) {
            exchange(alice, bob);
            site.console("xmpp federation limit queue-seconds 4");
            for (int i = 0; i < messages; i++) {
                alice.write("<message to='" + bob.jid() + "' type='chat'><body>" + i + " " + "x".repeat(2_000)
                        + "</body></message>");
            }
            for (int i = 0; i < messages; i++) {
                assertEquals(Integer.toString(i), bob.await("(?<=<body>)\\d+(?= )"));
            }
            alice.write(chat(bob.jid(), "end"));
            assertEquals("end", bob.await("(?<=<body>)\\w+(?=[ <])"));
            bob.write(chat(alice.jid(), "done"));
            assertEquals("<body>done", alice.await("<body>done|<error"));
        } finally {
            site.console("xmpp federation limit queue-seconds 60");
        }
    }

    @Order(5)
    @Test
    void theDiagnosisKnowsTheRecordsAndTheDomainsThatDoNotFederate() {
        assertTrue(site.console("dns expected").contains("_xmpp-server._tcp.conference." + DOMAIN));
        String check = site.tryConsole("node1", "dns check").text();
        assertTrue(check.contains("_xmpp-client._tcp") && !check.contains("_xmpp-server._tcp"), check);
        assertTrue(
                site.tryConsole("node1", "probe server closed.example").text().contains("does not federate"));
        assertTrue(
                site.tryConsole("node1", "probe server missing.example").text().contains("has no address in DNS"));
    }

    @Order(6)
    @Tag("extended")
    @ParameterizedTest
    @ValueSource(
            strings = {
                "prosody-expired.example",
                "prosody-misnamed.example",
                "ejabberd-expired.example",
                "ejabberd-misnamed.example"
            })
    void aRuleLetsDialbackAloneAuthenticateADomain(String domain) throws Exception {
        site.console("xmpp federation allow " + domain + " --any-certificate");
        try (RawClient alice = site.localUser("node1", "alice", DOMAIN);
                RawClient bob = site.remoteUser("bob", domain)) {
            exchange(alice, bob);
        }
        String links = site.console("xmpp federation links " + domain);
        assertTrue(links.lines().anyMatch(line -> line.contains(" <- ") && line.contains("dialback")), links);
    }

    private void addDomain(String domain, FederationCa.Kind kind) throws Exception {
        site.ca.issue(domain, kind);
        site.console("xmpp multi_domain add " + domain + " " + site.ca.key(domain) + " " + site.ca.certificate(domain)
                + " " + site.ca.file());
    }

    @Order(7)
    @Tag("extended")
    @Test
    void thePeersAcceptACertificateWithoutClientAuth() throws Exception {
        addDomain(FederationSite.SERVER_AUTH, FederationCa.Kind.SERVER_AUTH);
        for (String peer : PeerServers.PEERS) {
            try (RawClient alice = site.localUser("node2", "alice", FederationSite.SERVER_AUTH);
                    RawClient bob = site.remoteUser("bob", peer + ".example")) {
                exchange(alice, bob);
            }
        }
        String probe = site.console("probe server ejabberd.example --from " + FederationSite.SERVER_AUTH);
        assertTrue(probe.contains("by dialback"), probe);
    }

    @Order(8)
    @Tag("extended")
    @Test
    void aPeerThatRefusesTheCertificateOfThisServerIsReported() {
        site.console("xmpp multi_domain add " + FederationSite.MISNAMED);
        AdminSocket.Answer probe =
                site.tryConsole("node1", "probe server prosody.example --from " + FederationSite.MISNAMED);
        assertTrue(probe.exit() == 1 && probe.text().contains("authentication failed"), probe.text());
        String doctor = site.tryConsole("node1", "xmpp doctor").text();
        assertTrue(doctor.contains("other servers may refuse " + FederationSite.MISNAMED), doctor);
    }

    @Order(9)
    @Tag("extended")
    @Test
    void bothDirectionsPassThroughAnEdge() throws Exception {
        Path config = site.directory.resolve("edge.conf");
        String address = site.hosts.address("edge");
        String init = Shell.run(site.hosts
                .on(
                        "edge",
                        FederationSite.trestle(
                                "edge",
                                "init",
                                "--config",
                                config.toString(),
                                "--data",
                                site.directory.resolve("edge").toString(),
                                "--inner",
                                address,
                                "--outer",
                                address))
                .toArray(String[]::new));
        Files.writeString(config, "\ntrestle.edge.server = 5269\n", StandardOpenOption.APPEND);
        site.hosts.start("edge", FederationSite.trestle("edge", "run", "--config", config.toString()));
        site.hosts.awaitPort("edge", 5291, true);
        site.console("edge add dmz " + address + " " + FederationSite.token(init));
        site.awaitOutput("node1", "edge status", "(?s)(node\\d: up .*){3}");
        site.hosts.awaitPort("edge", 5269, true);
        addDomain(FederationSite.BEHIND_EDGE, FederationCa.Kind.VALID);
        site.console("xmpp federation outbound edge");
        try {
            for (String domain : List.of("prosody.example", "ejabberd.example", "ejabberd-direct.example")) {
                try (RawClient alice = site.localUser("node2", "alice", FederationSite.BEHIND_EDGE);
                        RawClient bob = site.remoteUser("bob", domain)) {
                    exchange(bob, alice);
                }
            }
            assertTrue(site.console("xmpp federation links ejabberd.example").contains("through edge dmz"));
            assertTrue(site.console("probe server prosody.example").contains("through an edge"));
            String connections = Shell.run(site.hosts
                    .on("ejabberd", List.of("ss", "-Htn", "sport = :5269 or sport = :5270"))
                    .toArray(String[]::new));
            assertTrue(connections.contains(address + ":"), connections);
        } finally {
            site.console("xmpp federation outbound direct");
        }
    }

    /** Returns the node that sends to a domain. */
    private String ownerOf(String domain) {
        String links = site.console("xmpp federation links " + domain);
        return Pattern.compile("(?m)^" + DOMAIN + " <?-> " + domain + " on (\\w+): up")
                .matcher(links)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError(links))
                .group(1);
    }

    /** Ends the owner of the link while a user of another node sends, and returns the number of duplicates. */
    private int sendWhileOwnerEnds(String domain, Consumer<String> end) throws Exception {
        try (RawClient bob = site.remoteUser("bob", domain)) {
            try (RawClient opener = site.localUser(site.consoleNode, "alice", DOMAIN)) {
                exchange(opener, bob);
            }
            String owner = ownerOf(domain);
            site.consoleNode = NODES.stream()
                    .filter(node -> !node.equals(owner))
                    .findFirst()
                    .orElseThrow();
            try (RawClient alice = site.localUser(site.consoleNode, "sender", DOMAIN)) {
                NumberedMessages messages = new NumberedMessages(alice, bob);
                messages.send(() -> end.accept(owner));
                System.out.printf(
                        "measured: %s after the end of %s: longest gap %d ms, %d duplicates%n",
                        domain, owner, messages.longestGap().toMillis(), messages.duplicates());
                assertTrue(
                        !FederationSite.TIMED || messages.longestGap().compareTo(Duration.ofSeconds(3)) < 0,
                        "the link was not back within 3 s");
                exchange(bob, alice);
                return messages.duplicates();
            } finally {
                site.hosts.kill(owner);
                lost = owner;
            }
        }
    }

    private void restartLostNode() throws IOException {
        if (lost != null) {
            site.startNode(lost);
            site.awaitHealthy();
            lost = null;
        }
    }

    @Order(10)
    @Test
    void nothingIsLostWhenTheOwnerOfTheLinkIsKilled() throws Exception {
        // Prosody cannot resume, so the stanzas that it has not acknowledged are sent again.
        assertTrue(sendWhileOwnerEnds("prosody.example", site.hosts::kill) < NumberedMessages.BEFORE_FAULT / 2);
    }

    @Order(11)
    @Tag("extended")
    @ParameterizedTest
    @ValueSource(strings = {"prosody.example", "ejabberd.example"})
    void nothingIsLostOrDuplicatedWhenTheOwnerOfTheLinkIsStopped(String domain) throws Exception {
        restartLostNode();
        assertEquals(0, sendWhileOwnerEnds(domain, site.hosts::terminate));
    }

    @Order(12)
    @Tag("extended")
    @Test
    void theOccupantsOfAServerThatIsGoneAreRemoved() throws Exception {
        String room = "ghosts@conference." + DOMAIN;
        site.console("xmpp federation limit queue-seconds 2");
        // The removal can take two scans of the rooms, which are 30 s apart.
        site.readTimeout = Await.TIMEOUT.multipliedBy(2);
        try (RawClient alice = site.localUser(site.consoleNode, "alice", DOMAIN);
                RawClient bob = site.remoteUser("bob", "prosody.example")) {
            alice.write("<presence to='" + room + "/alice'/>");
            alice.await("<subject");
            bob.write("<presence to='" + room + "/bob" + JOIN);
            bob.await("<subject");
            site.hosts.kill("prosody");
            alice.write(chat(bob.jid(), "gone"));
            alice.await("remote-server-timeout");
            alice.await(tag("presence", "from", room + "/bob", "type", "unavailable"));
        }
    }
}
