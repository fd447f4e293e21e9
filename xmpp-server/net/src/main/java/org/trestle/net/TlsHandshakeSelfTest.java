package org.trestle.net;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import java.security.cert.CertPathValidatorException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Tests a server identity with an in-memory TLS handshake. If this handshake fails, it would fail for every client. The
 * test client trusts only the last certificate of the chain.
 */
public final class TlsHandshakeSelfTest {
    private static final int MAX_ROUND_TRIPS = 20;

    private TlsHandshakeSelfTest() {}

    /** Returns the reason why clients could not connect to a server with this identity, or null if they can. */
    public static @Nullable String failure(ServerIdentity identity, ServerTls.Provider provider) {
        SniKeyManager keys = new SniKeyManager(identity);
        SslContext server = null;
        try {
            server = ServerTls.context(keys, keys.needsJdkProvider() ? ServerTls.Provider.JDK : provider);
            List<X509Certificate> chain = identity.chain();
            SslContext client = SslContextBuilder.forClient()
                    .sslProvider(SslProvider.JDK)
                    .trustManager(chain.getLast())
                    .endpointIdentificationAlgorithm(null) // Host names are checked elsewhere, for each domain.
                    .build();
            return failure(client, server);
        } catch (SSLException | RuntimeException unusable) {
            return rootMessage(unusable);
        } finally {
            ReferenceCountUtil.release(server);
        }
    }

    private static @Nullable String failure(SslContext client, SslContext server) {
        SslHandler clientHandler = client.newHandler(UnpooledByteBufAllocator.DEFAULT);
        SslHandler serverHandler = server.newHandler(UnpooledByteBufAllocator.DEFAULT);
        EmbeddedChannel clientChannel = new EmbeddedChannel(clientHandler, new ExceptionIgnorer());
        EmbeddedChannel serverChannel = new EmbeddedChannel(serverHandler, new ExceptionIgnorer());
        try {
            for (int turn = 0; turn < MAX_ROUND_TRIPS && !isFinished(clientHandler, serverHandler); turn++) {
                pass(clientChannel, serverChannel);
                pass(serverChannel, clientChannel);
            }
            Throwable handshakeFailure = clientHandler.handshakeFuture().cause();
            if (handshakeFailure == null) {
                handshakeFailure = serverHandler.handshakeFuture().cause();
            }
            if (handshakeFailure != null) {
                return rootMessage(handshakeFailure);
            }
            return clientHandler.handshakeFuture().isSuccess() ? null : "the handshake does not complete";
        } finally {
            clientChannel.finishAndReleaseAll();
            serverChannel.finishAndReleaseAll();
        }
    }

    private static boolean isFinished(SslHandler clientHandler, SslHandler serverHandler) {
        return clientHandler.handshakeFuture().isDone()
                && (serverHandler.handshakeFuture().isDone()
                        || clientHandler.handshakeFuture().cause() != null);
    }

    private static void pass(EmbeddedChannel from, EmbeddedChannel to) {
        for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            if (to.isOpen()) {
                to.writeInbound(bytes);
            } else {
                ReferenceCountUtil.release(bytes);
            }
        }
        to.runPendingTasks();
    }

    /** Returns the message of the root cause, because the wrapping exceptions only report that the handshake failed. */
    private static String rootMessage(Throwable failed) {
        Throwable cause = failed;
        while (cause.getCause() != null && !(cause instanceof CertPathValidatorException)) {
            cause = cause.getCause();
        }
        return cause.getMessage() == null ? cause.toString() : cause.getMessage();
    }

    /** Ignores exceptions, because the failure is read from the handshake future. */
    private static final class ExceptionIgnorer extends ChannelInboundHandlerAdapter {
        @Override
        @SuppressWarnings("deprecation") // Netty still reports inbound errors through this deprecated method.
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {}
    }
}
