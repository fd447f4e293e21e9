package org.trestle.xmpp.lease;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.jitsi.Conference;
import org.trestle.protocol.jid.BareJid;
import org.trestle.server.FakeConnector;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.BindResult;

/** Checks the lease of a service account of Jitsi Meet. */
final class ServiceAccountLeaseTest {
    private final TestCluster cluster = new TestCluster(2).withReplication();
    private final TestCluster.Node node = cluster.node(0);

    ServiceAccountLeaseTest() throws Exception {}

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Test
    void aDirectLoginDoesNotReplaceTheHolderOfAServiceAccount() throws Exception {
        new Conference(cluster);
        BareJid account = BareJid.of("jvb@auth." + Conference.DOMAIN);
        Peer holder = new FakeConnector("host", "link").connection(cluster.loop(), account);
        assertInstanceOf(BindResult.Bound.class, holder.bind(node, "one"));
        assertInstanceOf(BindResult.Refused.class, new Peer(cluster.loop(), account).bind(node, "one"));
        assertInstanceOf(BindResult.Bound.class, new Peer(cluster.loop(), account).bind(node, "two"));
    }
}
