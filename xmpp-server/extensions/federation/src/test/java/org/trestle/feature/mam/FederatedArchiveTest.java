package org.trestle.feature.mam;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.trestle.server.TestCluster.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Priority;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.feature.federation.FederatedNetwork.Site;
import org.trestle.feature.federation.FederationTest;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.server.Peer;
import org.trestle.server.Wire;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;

/** Tests the archiving of conversations with users of remote domains. */
@Tag("slow")
@Tag("selection")
final class FederatedArchiveTest extends ArchiveFixture {
    private static final Jid REMOTE = Jid.of("carol@remote.test/r");

    /** A resumable stream from another server, which delivers one numbered message to a node. */
    private static final class RemoteStream extends Endpoint {
        private final int number;
        private final CompletableFuture<CompletionStage<?>> acknowledgement = new CompletableFuture<>();

        /** @param neighbor a client of the node, whose event loop the stream shares */
        RemoteStream(Peer neighbor, int number) {
            super(
                    "remote:carol",
                    Priority.ANONYMOUS,
                    neighbor.endpoint().stream(),
                    neighbor.endpoint().context());
            this.number = number;
        }

        /** Routes the message, and returns the stage that its acknowledgement waits for. */
        CompletionStage<?> send(String body) throws Exception {
            onLoop(() -> stanza(new Message(Message.Type.CHAT, Jid.of(BOB), REMOTE, null, null, Peer.body(body))));
            return await(acknowledgement);
        }

        @Override
        public void stanza(Stanza stanza) {
            handle(stanza);
        }

        @Override
        public Jid address() {
            return REMOTE;
        }

        @Override
        public boolean isResumable() {
            return true;
        }

        @Override
        protected StreamPosition receivedPosition() {
            return new StreamPosition("stream", number, false);
        }

        @Override
        public void handle(Stanza stanza) {
            context().router().route(stanza, this);
        }

        @Override
        protected void deferReceivedAckUntil(CompletionStage<?> written) {
            acknowledgement.complete(written);
        }

        @Override
        protected SenderStanzaSequencer order() {
            return new SenderStanzaSequencer(context().router().paths(), loop(), SenderStanzaSequencer.Scope.SENDER);
        }

        @Override
        protected long stateBytes() {
            return 0;
        }

        @Override
        public void ping() {}

        @Override
        protected void onClosed() {}
    }

    @Test
    void anInboundMessageIsAcknowledgedAfterItsCommitAndArchivedOnce() throws Exception {
        cluster.log().stall(cluster.node(0).id);
        CompletionStage<?> acknowledged = new RemoteStream(alice, 1).send("1");
        cluster.settle();
        assertFalse(acknowledged.toCompletableFuture().isDone());

        // The other server resumes its stream on the second node, and the first node's commit arrives late.
        await(new RemoteStream(bob, 1).send("1"));
        cluster.log().release(cluster.node(0).id);
        await(acknowledged);
        await(new RemoteStream(bob, 2).send("2"));
        assertEquals(List.of("1", "2"), List.of(bob.expectBody(), bob.expectBody()));
        assertEquals("12.", found(bob, where("with", "carol@remote.test")));
    }

    @Test
    void bothServersArchiveAConversation() throws Exception {
        try (FederatedNetwork network = new FederatedNetwork()) {
            Site a = network.site("a.test", 1);
            Site b = network.site("b.test", 1);
            await(a.cluster.node(0).accounts.add("ann@a.test", "a password that is good", false));
            await(b.cluster.node(0).accounts.add("ben@b.test", "a password that is good", false));
            try (Wire ann = a.available(0, "ann");
                    Wire ben = b.available(0, "ben")) {
                ann.send(FederationTest.chat("ben@b.test", "question"));
                String id = ben.until("question</body><stanza-id [^>]*id=.([\\w-]+). by=.ben@b.test")
                        .group(1);
                ben.send(FederationTest.chat("ann@a.test", "answer"));
                ann.until("answer</body>");

                String query = "<iq type='set' id='q'><query xmlns='" + MAM + "'/></iq>";
                ann.send(query).until("question</body>.*answer</body>.*<fin .*<count>2<");
                ben.send(query).until("<result [^>]*id=." + id + ".*question</body>.*answer</body>.*<fin .*<count>2<");
            }
        }
    }
}
