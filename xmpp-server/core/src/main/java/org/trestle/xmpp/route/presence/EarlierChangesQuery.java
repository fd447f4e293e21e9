package org.trestle.xmpp.route.presence;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.ContactChange;

/**
 * Asks the other nodes how the contacts of an account changed before this node started. A session that moves here may have missed
 * those changes, and the present state does not show who has left. Thread-safe.
 */
final class EarlierChangesQuery {
    private static final String SUBJECT = "contact-changes";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Cluster cluster;
    private final Timers timers;

    /** @param changes returns an account's recent changes. It may omit those of the given number of seconds */
    EarlierChangesQuery(Cluster cluster, Timers timers, BiFunction<BareJid, Integer, List<ContactChange>> changes) {
        this.cluster = cluster;
        this.timers = timers;
        cluster.rpc().register(SUBJECT, request -> {
            ByteBuf in = Unpooled.wrappedBuffer(request);
            return CompletableFuture.completedFuture(
                    encode(changes.apply(BareJid.of(StanzaCodec.text(in)), in.readInt())));
        });
    }

    /** Passes each other node's answer to the session's event loop. A node that is down has none. */
    void ask(ClientSession session, int knownSeconds, Consumer<List<ContactChange>> onAnswer) {
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, session.address().bareJid().toString());
        byte[] request = ByteBufUtil.getBytes(out.writeInt(knownSeconds));
        for (MemberView.Member peer : cluster.members().servers()) {
            NodeId node = peer.id();
            // Each session of a lost node would otherwise cause an attempt to connect to it.
            boolean isLost = !peer.up() && cluster.standbys().epochOf(node) == 0;
            if (!isLost && !node.equals(cluster.self())) {
                Retry.within(
                                timers,
                                Retry.PAUSE,
                                TIMEOUT,
                                () -> cluster.rpc().call(node, SUBJECT, request),
                                failure -> !session.isClosed() && mayAnswer(node))
                        .thenAccept(answer -> session.runLater(() -> onAnswer.accept(decode(answer))));
            }
        }
    }

    private boolean mayAnswer(NodeId node) {
        return cluster.members().isServerUp(node);
    }

    private static byte[] encode(List<ContactChange> changes) {
        ByteBuf out = Unpooled.buffer();
        for (ContactChange change : changes) {
            StanzaCodec.text(out, change.contact().toString());
            out.writeBoolean(change.lostTo()).writeBoolean(change.lostFrom());
        }
        return ByteBufUtil.getBytes(out);
    }

    private static List<ContactChange> decode(byte[] answer) {
        List<ContactChange> changes = new ArrayList<>();
        for (ByteBuf in = Unpooled.wrappedBuffer(answer); in.isReadable(); ) {
            changes.add(new ContactChange(Jid.of(StanzaCodec.text(in)), in.readBoolean(), in.readBoolean()));
        }
        return changes;
    }
}
