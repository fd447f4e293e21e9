package org.trestle.feature.federation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.trestle.server.TestCluster.await;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.server.Wire;

/** Tests another server that resumes its stream, and resends all of its unacknowledged stanzas, some of them or none. */
@Tag("slow")
final class ResumedServerStreamTest {
    private static final String SM = " xmlns='urn:xmpp:sm:3'";
    private static final String BOB = "bob@a.test/r";
    private static final String ROOM = "team@conference.a.test";
    private static final String JOIN = "<presence from='rita@b.test/r' to='" + ROOM + "/rita'/>";

    private FederatedNetwork network;
    private Site a;
    private Wire bob;
    private Wire peer;
    private String streamId;

    /** Receives the answers. The test writes this user's stanzas to {@link #peer} itself. */
    private Wire rita;

    @BeforeEach
    void start() throws Exception {
        network = new FederatedNetwork();
        a = network.site("a.test", 3);
        rita = network.site("b.test", 1).client(0, "rita");
        await(a.cluster.node(0).accounts.add("bob@a.test", "secret", false));
        bob = a.available(2, "bob");
        bob.send("<presence to='" + ROOM + "/bob'/>").until("<subject");
    }

    @AfterEach
    void stop() throws Exception {
        Wire.closeAll();
        network.close();
    }

    private void connect() throws Exception {
        peer = a.authenticatedServer(0, "b.test", "");
        streamId = peer.send("<enable" + SM + " resume='true'/>")
                .until("<enabled[^>]* id=.(\\w+)")
                .group(1);
    }

    private void connectAndJoin() throws Exception {
        connect();
        peer.send(JOIN + "<r" + SM + "/>").until("<a [^>]*h=.1");
        rita.until("<subject");
    }

    private void resume(int node, int handled) throws Exception {
        peer = a.authenticatedServer(node, "b.test", "");
        peer.send("<resume" + SM + " previd='" + streamId + "' h='0'/>");
        assertEquals(
                handled, Integer.parseInt(peer.until("<resumed[^>]* h=.(\\d+)").group(1)));
    }

    /** Keeps a node's handled count from rising. The confirmations for which a stanza waits still arrive. */
    private void stopCounting(int node) {
        a.cluster.node(node).secondAcks = new CompletableFuture<>();
    }

    private void send(String to, String type, String... bodies) throws Exception {
        for (String body : bodies) {
            peer.send("<message from='rita@b.test/r' to='" + to + "' type='" + type + "'><body>" + body
                    + "</body></message>");
        }
    }

    private void expect(String... bodies) throws Exception {
        for (String body : bodies) {
            assertEquals(body, bob.until("<body>(\\w+)<").group(1));
        }
    }

    @ParameterizedTest
    @CsvSource({BOB + ",headline", BOB + ",chat", ROOM + ",groupchat"})
    void onlyTheSameStanzaIsADuplicate(String to, String type) throws Exception {
        connectAndJoin();
        stopCounting(0);
        send(to, type, "one", "two", "three");
        expect("one", "two", "three");
        a.lose(0);

        stopCounting(1);
        resume(1, 1);
        send(to, type, "two", "four", "five");
        expect("four", "five");

        resume(2, 1);
        send(to, type, "six", "six", "seven");
        expect("six", "six", "seven");
    }

    @Test
    void aResentPrivateMessageInARoomArrivesOnce() throws Exception {
        connectAndJoin();
        stopCounting(0);
        send(ROOM + "/bob", "chat", "one");
        expect("one");
        a.lose(0);

        resume(1, 1);
        send(ROOM + "/bob", "chat", "one", "two");
        expect("two");
    }

    @Test
    void aMessageThatARoomHasRefusedDoesNotArriveWhenItIsResent() throws Exception {
        connect();
        stopCounting(0);
        send(ROOM, "groupchat", "refused");
        rita.until("<not-acceptable");
        peer.send(JOIN);
        rita.until("<subject");
        a.lose(0);

        resume(1, 0);
        send(ROOM, "groupchat", "refused");
        peer.send(JOIN);
        send(ROOM, "groupchat", "next");
        expect("next");
    }

    @Test
    void aJoinThatARoomHasRefusedHasNoEffectWhenItIsResent() throws Exception {
        Wire carol = a.client(2, "carol");
        carol.send("<presence to='" + ROOM + "/rita'/>").until("<subject");
        connect();
        stopCounting(0);
        peer.send(JOIN);
        rita.until("<conflict");
        carol.abort();
        bob.until("type=.unavailable.*?</presence>");
        a.lose(0);

        resume(1, 0);
        peer.send(JOIN);
        send(BOB, "headline", "next");
        String received = bob.until("^.*<body>next<").group();
        assertFalse(received.contains(ROOM + "/rita"), received);
    }

    @Test
    void aDirectStanzaFollowsAnArchivedOneThatTheNewNodeHasNotApplied() throws Exception {
        connect();
        a.cluster.log().lag(a.cluster.node(2).id, true);
        send(BOB, "chat", "archived");
        peer.send("<r" + SM + "/>").until("<a [^>]*h=.1");

        resume(2, 1);
        send(BOB, "headline", "direct");
        a.authenticatedServer(2, "b.test", ""); // These round trips give the message the time to overtake.
        a.cluster.log().lag(a.cluster.node(2).id, false);
        expect("archived", "direct");
    }
}
