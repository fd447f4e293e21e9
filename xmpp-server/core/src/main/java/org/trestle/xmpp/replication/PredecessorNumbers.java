package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.session.ClientSession;

/**
 * Passes the senders' highest sequence numbers from a replaced session to the one that has its full JID now. That session then
 * recognizes the forwarded and resent stanzas that were meant for any of its predecessors. Both the replaced session's node and
 * its standby send the numbers, because either may be failing. Thread-safe.
 */
final class PredecessorNumbers {
    private static final Logger LOG = LoggerFactory.getLogger(PredecessorNumbers.class);
    private static final String SUBJECT = "session-predecessor";

    private final Cluster cluster;

    PredecessorNumbers(Cluster cluster, Endpoints endpoints) {
        this.cluster = cluster;
        cluster.rpc().register(SUBJECT, request -> {
            ByteBuf in = Unpooled.wrappedBuffer(request);
            if (endpoints.get(StanzaCodec.text(in)) instanceof ClientSession session) {
                Map<String, Integer> numbers = new LinkedHashMap<>();
                while (in.isReadable()) {
                    numbers.put(StanzaCodec.text(in), in.readInt());
                }
                session.onLoop(() -> session.lifecycle()
                        .whenRestored(() -> ReplicaWriter.of(session).inherit(numbers)));
            }
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }

    /** Sends the numbers once. A node that does not answer is failing too, or runs a release that has no use for them. */
    void send(FullJid address, Map<String, Integer> numbers) {
        Binding successor = cluster.directory().binding(address.bareJid().toString(), address.resource());
        if (successor == null || numbers.isEmpty()) {
            return;
        }
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, successor.session());
        numbers.forEach((sender, number) -> {
            StanzaCodec.text(out, sender);
            out.writeInt(number);
        });
        cluster.rpc().call(successor.node(), SUBJECT, ByteBufUtil.getBytes(out)).exceptionally(failure -> {
            LOG.debug("node={} did not take a replaced session's numbers: {}", successor.node(), failure.toString());
            return null;
        });
    }
}
