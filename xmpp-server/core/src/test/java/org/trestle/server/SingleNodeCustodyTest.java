package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.server.TestCluster.await;

import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;

/** A single node has no standby, but the queues of its event loops can overtake each other too. */
final class SingleNodeCustodyTest {
    private static final Jid GATEWAY = Jid.of("cb1." + TestCluster.DOMAIN);
    private static final BareJid ALICE = BareJid.of("alice@" + TestCluster.DOMAIN);

    /** The event loop of the previous session is blocked while the gateway returns. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewLoginQueuesItsStanzasBehindThoseOfThePreviousOne(boolean logsOut) throws Exception {
        try (TestCluster cluster = new TestCluster(1)) {
            TestCluster.Node node = cluster.node(0);
            EventLoop first = cluster.loop();
            EventLoop second = Stream.generate(cluster::loop)
                    .filter(each -> !each.equals(first))
                    .findFirst()
                    .orElseThrow();
            node.component("cb1").breakConnection();
            Peer previous = Peer.bind(node, first, ALICE, "phone");
            previous.enable(true, 0);
            assertEquals(1, await(previous.chat(GATEWAY, "first").safe()));
            if (logsOut) {
                previous.closeStream();
            }
            Peer.bind(node, second, ALICE, "phone").chat(GATEWAY, "second");
            cluster.settle();

            CompletableFuture<Void> unblocked = new CompletableFuture<>();
            first.execute(unblocked::join);
            Peer gateway;
            try {
                gateway = Peer.attach(node, second, DomainJid.of(GATEWAY.domain()), "secret-of-cb1");
                gateway.expectMessage("first");
                gateway.expectMessage("second");
            } finally {
                unblocked.complete(null);
            }

            cluster.settle();
            assertNull(gateway.next());
        }
    }
}
