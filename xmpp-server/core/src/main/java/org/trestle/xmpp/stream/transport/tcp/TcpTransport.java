package org.trestle.xmpp.stream.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.TlsRefusal;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.Tokenizer;
import org.trestle.protocol.xml.XmlLimits;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.ServerHeader;
import org.trestle.xmpp.stream.StanzaWrittenListener;
import org.trestle.xmpp.stream.StreamCounters;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.StreamProtocolHandler;
import org.trestle.xmpp.stream.TransportSecurity;
import org.trestle.xmpp.stream.transport.ChannelStreamTransport;

/** Transports a stream over TCP, as one XML document in each direction (RFC 6120 4). */
public final class TcpTransport extends ChannelStreamTransport {
    private static final Logger LOG = LoggerFactory.getLogger(TcpTransport.class);

    private final ConnectionPeer peer;
    private final LoginListener logins;
    private final TcpTransportSecurity security;
    private final StreamLifecycleHandler stream;
    private final Tokenizer tokenizer;

    private XmlLimits xmlLimits;

    public TcpTransport(
            ConnectionPeer peer,
            StreamLimits limits,
            StreamCounters counters,
            ListenerConnectionLimiter.Ticket ticket,
            TlsHandlerFactory tls,
            LoginListener logins,
            Function<StreamLifecycleHandler, StreamProtocolHandler> protocol) {
        super(limits, counters, ticket, false);
        this.peer = peer;
        this.logins = logins;
        this.security = new TcpTransportSecurity(this, tls);
        this.stream = new StreamLifecycleHandler(this, limits, counters, protocol);
        this.xmlLimits = limits.beforeAuthentication();
        this.tokenizer = new Tokenizer(xmlLimits);
    }

    @Override
    public StreamLifecycleHandler stream() {
        return stream;
    }

    @Override
    protected @Nullable Token nextToken() {
        return tokenizer.next();
    }

    @Override
    protected long unparsedBytes() {
        return tokenizer.capacity();
    }

    @Override
    protected boolean hasUnparsedInput() {
        return buffered() > 0;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        attach(context, tokenizer::capacity);
        stream.connected();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        input.markReceived();
        try {
            tokenizer.append(in);
        } finally {
            in.release();
        }
        input.drain();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
            security.secured();
        } else if (event instanceof SslHandshakeCompletionEvent handshake) {
            String why = why(handshake.cause());
            counters.count(Event.TLS_FAILED);
            LOG.debug("TLS handshake failed: peer={} why={}", peer, why);
            logins.refused(
                    peer.client(),
                    null,
                    "tls-failed",
                    why == null
                            ? "the peer disconnected during the TLS handshake: it may not trust this server's "
                                    + "certificate"
                            : "TLS handshake failed: " + why);
            context.close();
        }
        context.fireUserEventTriggered(event);
    }

    private static @Nullable String why(@Nullable Throwable cause) {
        return cause == null ? null : cause.getMessage();
    }

    @Override
    public ConnectionPeer peer() {
        return peer;
    }

    @Override
    public TransportSecurity security() {
        return security;
    }

    @Override
    public boolean mayBeInTlsHandshake() {
        return TlsRefusal.mayBeInHandshake(context().channel());
    }

    @Override
    public void open(ServerHeader header, @Nullable List<Element> features) {
        output.xml(StreamLevelXmlBuilder.open(header)
                + (features == null ? "" : StreamLevelXmlBuilder.features(features)));
    }

    @Override
    public void sendFeatures(List<Element> features) {
        sendXml(StreamLevelXmlBuilder.features(features));
    }

    @Override
    public void watch(StanzaWrittenListener watch) {
        output.watch(watch);
    }

    @Override
    public void keepAlive() {
        output.xml(" ");
    }

    @Override
    public void end(@Nullable StreamError error) {

        output.xml((error == null ? "" : StreamLevelXmlBuilder.error(error)) + StreamLevelXmlBuilder.END);
        output.flushBatch();
    }

    @Override
    public void close() {
        output.flush().addListener(ChannelFutureListener.CLOSE);
    }

    /** Returns the number of input bytes that follow the current element and have not been parsed yet. */
    int buffered() {
        return tokenizer.buffered();
    }

    @Override
    public void authenticated() {
        super.authenticated();
        xmlLimits = limits.afterAuthentication();
        tokenizer.withLimits(xmlLimits);
    }

    @Override
    public void raiseStanzaLimit(int bytes) {
        if (bytes > xmlLimits.maxBytes()) {
            xmlLimits = xmlLimits.withMaxBytes(bytes);
            tokenizer.withLimits(xmlLimits);
        }
    }

    @Override
    public void restart() {
        tokenizer.restart(xmlLimits);
    }
}
