package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.policy.MemoryLimits;
import org.trestle.xmpp.policy.SessionCapacity;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** The cluster and the helpers of {@code ResumptionTest}, and of its counterpart with features. */
public abstract class ResumptionFixture {
    public static final Duration TIME = Duration.ofMinutes(5);
    public static final Duration ANSWER = Duration.ofSeconds(30);
    public static final int MAX_COUNT = 40;

    public TestCluster cluster;
    public Peer alice;
    public Peer bob;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(
                2,
                new SessionLimits(
                        50,
                        5,
                        1_000_000,
                        100,
                        Duration.ofMillis(250),
                        Duration.ofSeconds(60),
                        Duration.ofHours(1),
                        ANSWER,
                        new StreamManagementLimits(TIME, MAX_COUNT, 1_000_000, 2),
                        MemoryLimits.DEFAULT,
                        SessionCapacity.DEFAULT));
        alice = cluster.node(0).client("alice", "a");
        bob = cluster.node(1).client("bob", "b");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    public String enabled(Peer peer) throws Exception {
        String id = peer.enable(true, 0);
        assertNotNull(id);
        return id;
    }

    public Peer fresh(String account) {
        return new Peer(cluster.loop(), BareJid.of(account + "@" + TestCluster.DOMAIN));
    }

    public ResumeResult.Resumed resumed(Peer old, Peer fresh, String id, int count) throws Exception {
        return assertInstanceOf(ResumeResult.Resumed.class, old.resume(cluster.node(1), fresh, id, count));
    }

    public double counted(String event) {
        return cluster.node(1).counted("xmpp.resumption", "event", event);
    }

    public static String body(Message message) {
        Element body = message.child("body", Namespaces.CLIENT);
        assertNotNull(body);
        return body.text();
    }
}
