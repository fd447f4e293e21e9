package org.trestle.xmpp.component;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.auth.callbridge.Secret;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.StreamError;

final class SecretRotationTest {
    private static final DomainJid BRIDGE = DomainJid.of("cb1.trestle.test");
    private static final String NEW = "the-new-secret";

    private TestCluster cluster;
    private CallBridges bridges;
    private Peer old;
    private ComponentSecrets both;

    @BeforeEach
    void rotate() throws Exception {
        cluster = new TestCluster(2).withReplication();
        bridges = cluster.node(0).callBridges;
        old = cluster.node(1).component("cb1");
        ComponentSecrets before = bridges.secretsOf("cb1");
        both = new ComponentSecrets(Secret.of(NEW), new ComponentSecrets.Old(before.current(), cluster.timers.now()));
        TestCluster.await(bridges.changeSecrets("cb1", before, both));
        cluster.settle();
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private Peer connectWithNewSecret() throws Exception {
        return Peer.attach(cluster.node(0), cluster.loop(), BRIDGE, NEW);
    }

    /** Returns for each user of the old secret whether it is connected. */
    private List<Boolean> users() throws Exception {
        cluster.settle();
        OldSecretUsers found = TestCluster.await(OldSecretUsers.query(cluster.node(0), "cb1", both.old()));
        assertEquals(List.of(), found.silentNodes());
        return found.users().stream().map(user -> user.use().isConnected()).toList();
    }

    @Test
    void aNodeThatIsDownMayStillHaveUsersOfTheOldSecret() throws Exception {
        cluster.kill(cluster.node(1));
        cluster.settle();
        OldSecretUsers found = TestCluster.await(OldSecretUsers.query(cluster.node(0), "cb1", both.old()));
        assertEquals(1, found.silentNodes().size());
    }

    @Test
    void theEndOfTheOldSecretClosesOnlyItsConnections() throws Exception {
        Peer alice = cluster.node(0).client("alice", "a");
        alice.chat(BRIDGE, "during");
        old.expectMessage("during");
        Peer fresh = connectWithNewSecret();
        assertEquals(List.of(true), users());

        TestCluster.await(bridges.changeSecrets("cb1", both, ComponentSecrets.of(both.current())));
        awaitEndOfOldConnection();
        alice.chat(BRIDGE, "after");
        fresh.expectMessage("after");
    }

    private void awaitEndOfOldConnection() throws Exception {
        cluster.settle();
        cluster.timers.advance(Duration.ofSeconds(1));
        assertEquals(StreamError.Condition.SYSTEM_SHUTDOWN, old.ended().condition());
    }

    @Test
    void aDirectBridgeKeepsItsCallWhenItsSecretIsRetiredButNotWhenItIsReplaced() throws Exception {
        Peer alice = cluster.node(0).client("alice", "a");
        old.send(Presence.of(Presence.Type.AVAILABLE, BRIDGE, alice.jid));
        alice.expectPresence(Presence.Type.AVAILABLE, BRIDGE);

        TestCluster.await(bridges.changeSecrets("cb1", both, ComponentSecrets.of(both.current())));
        awaitEndOfOldConnection();
        alice.chat(BRIDGE, "meanwhile");
        connectWithNewSecret().expectMessage("meanwhile");
        alice.expectNothing();

        TestCluster.await(bridges.replaceSecret("cb1", Secret.of("a-third-secret")));
        alice.expectPresence(Presence.Type.UNAVAILABLE, BRIDGE);
    }

    @Test
    void aReplacementClosesTheConnectionsOfBothSecrets() throws Exception {
        Peer fresh = connectWithNewSecret();
        TestCluster.await(bridges.replaceSecret("cb1", Secret.of("a-third-secret")));
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, old.ended().condition());
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, fresh.ended().condition());
    }

    @Test
    void aProgramThatHasLeftCountsUntilItReturnsWithTheNewSecret() throws Exception {
        old.breakConnection();
        assertEquals(List.of(false), users());
        connectWithNewSecret();
        assertEquals(List.of(), users());
    }

    @Test
    void aProgramThatStaysAwayIsForgotten() throws Exception {
        old.breakConnection();
        assertEquals(List.of(false), users());
        cluster.timers.advance(ConnectorNoteStore.RETENTION);
        assertEquals(List.of(), users());
    }

    private void checkExpiryAfter(Duration time) throws Exception {
        cluster.timers.jump(time);
        for (int i = 0; i < 70; i++) {
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    @Test
    void anOldSecretEndsOnlyAfterThirtyDaysWithoutUse() throws Exception {
        // The rotation is as old as one from an earlier release or from a backup.
        ComponentSecrets aged = new ComponentSecrets(
                both.current(),
                new ComponentSecrets.Old(both.old().secret(), both.old().since().minus(Duration.ofDays(400))));
        TestCluster.await(bridges.changeSecrets("cb1", both, aged));
        old.breakConnection();
        checkExpiryAfter(Duration.ZERO);
        try (OldSecretExpiry expiry =
                new OldSecretExpiry(cluster.node(0), bridges, cluster.timers, new SimpleMeterRegistry())) {
            expiry.start();
            checkExpiryAfter(Duration.ZERO);
            checkExpiryAfter(Duration.ofDays(29));
            assertEquals(aged, bridges.secretsOf("cb1"));

            Peer.attach(
                            cluster.node(1),
                            cluster.loop(),
                            BRIDGE,
                            both.old().secret().reveal())
                    .breakConnection();
            cluster.settle();
            checkExpiryAfter(Duration.ZERO);
            checkExpiryAfter(Duration.ofDays(29));
            assertEquals(aged, bridges.secretsOf("cb1"), "a short connection counts as a use");

            checkExpiryAfter(Duration.ofDays(1));
            assertEquals(ComponentSecrets.of(both.current()), bridges.secretsOf("cb1"));
            assertEquals(0, cluster.node(0).tables().size(OldSecretExpiry.TABLE));
        }
    }
}
