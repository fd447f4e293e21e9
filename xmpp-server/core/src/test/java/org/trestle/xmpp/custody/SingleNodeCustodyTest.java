package org.trestle.xmpp.custody;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.server.TestCluster.await;

import io.netty.channel.EventLoop;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** A single node has no standby, but the queues of its event loops can overtake each other too. */
final class SingleNodeCustodyTest {
    private static final int MESSAGES = 50;
    private static final Jid GATEWAY = Jid.of("cb1." + TestCluster.DOMAIN);
    private static final BareJid ALICE = BareJid.of("alice@" + TestCluster.DOMAIN);

    @ParameterizedTest
    @CsvSource({"false, 0", "false, 1", "true, 0", "true, 1"})
    void aNewLoginQueuesItsStanzasBehindThoseOfThePreviousOne(boolean logsOut, int firstLoop) throws Exception {
        try (TestCluster cluster = new TestCluster(1)) {
            TestCluster.Node node = cluster.node(0);
            List<EventLoop> loops =
                    Stream.generate(cluster::loop).distinct().limit(2).toList();
            node.component("cb1").breakConnection();
            Peer previous = Peer.bind(node, loops.get(firstLoop), ALICE, "phone");
            previous.enable(true, 0);
            for (int i = 0; i < MESSAGES; i++) {
                previous.chat(GATEWAY, "earlier " + i);
            }
            assertEquals(MESSAGES, await(previous.safe()));
            if (logsOut) {
                previous.closeStream();
            }
            Peer.bind(node, loops.get(1 - firstLoop), ALICE, "phone").chat(GATEWAY, "later");
            cluster.settle();

            Peer gateway = Peer.attach(node, loops.get(1 - firstLoop), DomainJid.of(GATEWAY.domain()), "secret-of-cb1");
            cluster.settle();

            for (int i = 0; i < MESSAGES; i++) {
                gateway.expectMessage("earlier " + i);
            }
            gateway.expectMessage("later");
            assertNull(gateway.next());
        }
    }
}
