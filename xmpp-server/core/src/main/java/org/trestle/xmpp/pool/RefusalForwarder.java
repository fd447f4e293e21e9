package org.trestle.xmpp.pool;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.handover.CallRecorder;
import org.trestle.xmpp.placement.Pools;

/**
 * Reports an instance's refusal of a join or a Jingle session to the node that has delivered the request. A connector can send and receive
 * through different nodes, and the refusal can arrive before the log shows its request. Thread-safe.
 */
final class RefusalForwarder {
    private static final String SUBJECT = "pool-refusal";

    private final Pools pools;
    private final CallRecorder recorder;
    private final OutlierDetector outliers;

    RefusalForwarder(Pools pools, CallRecorder recorder, OutlierDetector outliers) {
        this.pools = pools;
        this.recorder = recorder;
        this.outliers = outliers;
        pools.cluster().rpc().register(SUBJECT, this::answer);
    }

    /** Returns a stage that completes when that node has recorded the refusal, or null if there is nothing to report. */
    @Nullable
    CompletionStage<?> forward(Stanza stanza, String session) {
        ComponentConnectionEntry receiving = stanza.isError() ? pools.connectionOf(session) : null;
        if (receiving == null || receiving.node().equals(pools.cluster().self()) || !recorder.mayRefuseCall(stanza)) {
            return null;
        }
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, session);
        StanzaCodec.write(out, stanza);
        return pools.cluster().rpc().call(receiving.node(), SUBJECT, ByteBufUtil.getBytes(out));
    }

    private CompletionStage<byte[]> answer(byte[] request) {
        ByteBuf in = Unpooled.wrappedBuffer(request);
        String session = StanzaCodec.text(in);
        Stanza refusal = StanzaCodec.read(in);
        recorder.onForwarded(refusal, session);
        CompletionStage<?> recorded =
                outliers.onSent(refusal, Objects.requireNonNull(refusal.from()).bare(), session);
        return recorded == null
                ? CompletableFuture.completedFuture(new byte[0])
                : recorded.thenApply(done -> new byte[0]);
    }
}
