package org.trestle.xmpp.pool;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.route.bus.Envelope;

/**
 * Detects the duplicates that a call's new owner cannot know. A sender that resumes while its call moves replays stanzas that the former
 * owner may have handled, so the node with that owner's connection is asked first. Thread-safe.
 */
final class FormerOwnerFilter {
    private static final String SUBJECT = "pool-arrived";

    private final Pools pools;
    private final Endpoints endpoints;

    FormerOwnerFilter(Pools pools, Endpoints endpoints) {
        this.pools = pools;
        this.endpoints = endpoints;
        pools.cluster().rpc().register(SUBJECT, this::answer);
    }

    /** Completes with whether the former owner of the stanza's call is known to have received it. It never fails. */
    CompletableFuture<Boolean> isDuplicate(Envelope envelope) {
        CallPlacement placement = envelope.mayBeResent() ? pools.placements().find(envelope.recipient()) : null;
        ComponentConnectionEntry former =
                placement == null || placement.formers().isEmpty()
                        ? null
                        : pools.connectionOf(CallPlacement.withoutRepetition(
                                placement.formers().get(0).session()));
        if (former == null) {
            return CompletableFuture.completedFuture(false);
        }
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, former.connection());
        StanzaCodec.text(out, envelope.sequenceId());
        return pools.cluster()
                .rpc()
                .call(former.node(), SUBJECT, ByteBufUtil.getBytes(out.writeInt(envelope.sequenceNumber())))
                .handle((answer, failure) -> failure == null && answer.length > 0)
                .toCompletableFuture();
    }

    private CompletableFuture<byte[]> answer(byte[] request) {
        ByteBuf in = Unpooled.wrappedBuffer(request);
        Endpoint connection = endpoints.get(StanzaCodec.text(in));
        String sender = StanzaCodec.text(in);
        int number = in.readInt();
        return connection == null
                ? CompletableFuture.completedFuture(new byte[0])
                : CompletableFuture.supplyAsync(
                        () -> new byte[connection.hasArrived(sender, number) ? 1 : 0], connection::onLoop);
    }
}
