package org.trestle.xmpp.pool;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.placement.Pools;

/** Sends the server's own IQ requests to one instance of a pool, through the node with its connection. Thread-safe. */
public final class InstanceRequests {
    private static final String SUBJECT = "pool-request";

    /** Sends a request over a connection on this node. The stage fails if no answer arrives in time. */
    public interface LocalRequester {
        CompletionStage<Iq> send(Endpoint connection, Iq.Type type, Element content);
    }

    private final Pools pools;
    private final Endpoints endpoints;
    private final LocalRequester requester;

    public InstanceRequests(Pools pools, Endpoints endpoints, LocalRequester requester) {
        this.pools = pools;
        this.endpoints = endpoints;
        this.requester = requester;
        pools.cluster().rpc().register(SUBJECT, this::answer);
    }

    /** Returns the result or the error of the instance with this session. */
    CompletionStage<Iq> send(String session, Iq.Type type, Element content) {
        ComponentConnectionEntry connection = pools.connectionOf(session);
        if (connection == null) {
            return notConnected();
        }
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, connection.connection());
        StanzaCodec.text(out, type.name());
        StanzaCodec.text(out, content.toString());
        return pools.cluster()
                .rpc()
                .call(connection.node(), SUBJECT, ByteBufUtil.getBytes(out))
                .thenApply(answer -> (Iq) StanzaCodec.read(Unpooled.wrappedBuffer(answer)));
    }

    private CompletionStage<byte[]> answer(byte[] request) {
        ByteBuf in = Unpooled.wrappedBuffer(request);
        Endpoint connection = endpoints.get(StanzaCodec.text(in));
        if (connection == null) {
            return notConnected();
        }
        return requester
                .send(connection, Iq.Type.valueOf(StanzaCodec.text(in)), Element.parse(StanzaCodec.text(in)))
                .thenApply(answer -> {
                    ByteBuf out = Unpooled.buffer();
                    StanzaCodec.write(out, answer);
                    return ByteBufUtil.getBytes(out);
                });
    }

    private static <T> CompletionStage<T> notConnected() {
        return CompletableFuture.failedFuture(
                new IllegalStateException("the instance has no connection at the moment"));
    }
}
