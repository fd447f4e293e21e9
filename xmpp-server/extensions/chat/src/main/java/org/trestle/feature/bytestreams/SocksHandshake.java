package org.trestle.feature.bytestreams;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.socksx.v5.DefaultSocks5CommandResponse;
import io.netty.handler.codec.socksx.v5.DefaultSocks5InitialResponse;
import io.netty.handler.codec.socksx.v5.Socks5AddressType;
import io.netty.handler.codec.socksx.v5.Socks5AuthMethod;
import io.netty.handler.codec.socksx.v5.Socks5CommandRequest;
import io.netty.handler.codec.socksx.v5.Socks5CommandRequestDecoder;
import io.netty.handler.codec.socksx.v5.Socks5CommandStatus;
import io.netty.handler.codec.socksx.v5.Socks5CommandType;
import io.netty.handler.codec.socksx.v5.Socks5InitialRequest;
import io.netty.handler.codec.socksx.v5.Socks5InitialRequestDecoder;
import io.netty.handler.codec.socksx.v5.Socks5Message;
import io.netty.handler.codec.socksx.v5.Socks5ServerEncoder;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Performs the server's side of the SOCKS5 handshake (RFC 1928) as XEP-0065 5.3.2 restricts it: no authentication, and a
 * CONNECT request whose domain name is a SHA-1 hash. Afterwards it removes itself from the pipeline.
 */
final class SocksHandshake extends SimpleChannelInboundHandler<Object> {
    private static final Pattern HASH = Pattern.compile("\\p{XDigit}{40}");
    private static final String DECODER = "socks-decoder";

    private final Predicate<String> register;

    /**
     * @param register receives the hash from the CONNECT request in lower case, and returns whether the connection is
     *     accepted
     */
    SocksHandshake(Predicate<String> register) {
        this.register = register;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        context.pipeline()
                .addBefore(context.name(), null, Socks5ServerEncoder.DEFAULT)
                .addBefore(context.name(), DECODER, new Socks5InitialRequestDecoder());
    }

    /** Discards the bytes that follow a refused message. */
    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
        if (message instanceof Socks5InitialRequest greeting) {
            greet(context, greeting);
        } else if (message instanceof Socks5CommandRequest request) {
            connect(context, request);
        }
    }

    private static void greet(ChannelHandlerContext context, Socks5InitialRequest greeting) {
        if (greeting.decoderResult().isSuccess() && greeting.authMethods().contains(Socks5AuthMethod.NO_AUTH)) {
            context.writeAndFlush(new DefaultSocks5InitialResponse(Socks5AuthMethod.NO_AUTH));
            context.pipeline().replace(DECODER, DECODER, new Socks5CommandRequestDecoder());
        } else {
            refuse(context, new DefaultSocks5InitialResponse(Socks5AuthMethod.UNACCEPTED));
        }
    }

    private void connect(ChannelHandlerContext context, Socks5CommandRequest request) {
        Socks5CommandStatus status = status(request);
        if (status.isSuccess()) {
            context.writeAndFlush(new DefaultSocks5CommandResponse(
                    status, request.dstAddrType(), request.dstAddr(), request.dstPort()));
            context.pipeline().remove(this).remove(Socks5ServerEncoder.DEFAULT).remove(DECODER);
        } else {
            refuse(context, new DefaultSocks5CommandResponse(status, Socks5AddressType.IPv4));
        }
    }

    private Socks5CommandStatus status(Socks5CommandRequest request) {
        if (request.decoderResult().isFailure() || !request.type().equals(Socks5CommandType.CONNECT)) {
            return Socks5CommandStatus.COMMAND_UNSUPPORTED;
        }
        if (!request.dstAddrType().equals(Socks5AddressType.DOMAIN)) {
            return Socks5CommandStatus.ADDRESS_UNSUPPORTED;
        }
        String hash = request.dstAddr().toLowerCase(Locale.ROOT);
        return HASH.matcher(hash).matches() && register.test(hash)
                ? Socks5CommandStatus.SUCCESS
                : Socks5CommandStatus.FORBIDDEN;
    }

    private static void refuse(ChannelHandlerContext context, Socks5Message reply) {
        context.writeAndFlush(reply).addListener(ChannelFutureListener.CLOSE);
    }
}
