package org.trestle.deploy.bench.xmpp;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.trestle.base.crypto.Digests;
import org.trestle.deploy.bench.client.ScramClient;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** The load generator of one measurement. All its clients and components run on one thread. */
final class XmppLoadGenerator implements AutoCloseable {
    static final String STREAM = "<?xml version='1.0'?><stream:stream xmlns='jabber:client' version='1.0'"
            + " xmlns:stream='http://etherx.jabber.org/streams' to='" + XmppBenchmarkServer.DOMAIN + "'>";

    private static final String OPEN =
            "<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' version='1.0' to='" + XmppBenchmarkServer.DOMAIN + "'/>";

    private static final int COMPONENT_SECONDS = 30;
    private static final int END_SECONDS = 120;

    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(
            1, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    private final Class<? extends Channel> type =
            Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class;
    private final SslContext tls;
    private final Map<String, byte[]> salted = new ConcurrentHashMap<>();
    private final Set<LoadGeneratorConnection> streams = ConcurrentHashMap.newKeySet();

    XmppLoadGenerator() throws IOException {
        tls = SslContextBuilder.forClient()
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .build();
    }

    EventLoopGroup group() {
        return group;
    }

    /** Returns a client that has logged in with SCRAM-SHA-1, bound {@code resource} and sent initial presence. */
    LoadGeneratorConnection client(InetSocketAddress server, ClientTransport transport, int number, String resource)
            throws IOException {
        LoadGeneratorConnection stream = login(server, transport, "u" + number, resource);
        stream.write("<presence/>");
        stream.request("<iq type='get' id='p'><ping xmlns='urn:xmpp:ping'/></iq>", "result");
        return stream;
    }

    LoadGeneratorConnection login(InetSocketAddress server, ClientTransport transport, String user, String resource)
            throws IOException {
        LoadGeneratorConnection stream = connect(server);
        String opening = transport == ClientTransport.WEB_SOCKET ? OPEN : STREAM;
        if (transport == ClientTransport.WEB_SOCKET) {
            stream.secure(tls);
            String answer = stream.request(ClientWebSocketFrames.OPENING, "\r\n\r\n");
            if (!answer.startsWith("HTTP/1.1 101 ")) {
                throw new IOException("no WebSocket: " + answer);
            }
            stream.frame();
        } else if (transport == ClientTransport.TLS) {
            stream.request(opening, "</stream:features>");
            stream.request("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>", "<proceed");
            stream.secure(tls);
        }
        stream.request(opening, "</stream:features>");
        scram(stream, user);
        stream.request(opening, "</stream:features>");
        String bound = stream.request(
                "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource
                        + "</resource></bind></iq>",
                "</iq>");
        if (!bound.contains("<jid>")) {
            throw new IOException("not bound: " + bound);
        }
        return stream;
    }

    private LoadGeneratorConnection connect(InetSocketAddress server) throws IOException {
        LoadGeneratorConnection stream = LoadGeneratorConnection.connect(group, type, server);
        streams.add(stream);
        stream.channel().closeFuture().addListener(closed -> streams.remove(stream));
        return stream;
    }

    /**
     * Connects a component and waits until the server routes stanzas to it. Retries if the server refuses, which it
     * does while the component's previous connection is still open.
     */
    LoadGeneratorConnection component(XmppBenchmarkServer server, InetSocketAddress address, int number)
            throws IOException {
        long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(COMPONENT_SECONDS);
        while (true) {
            try {
                LoadGeneratorConnection stream = accepted(server, address, number);
                reached(stream, "a@" + server.component(number), until);
                return stream;
            } catch (IOException refused) {
                if (System.nanoTime() > until) {
                    throw refused;
                }
                ThroughputWorkload.after(this, 1);
            }
        }
    }

    private LoadGeneratorConnection accepted(XmppBenchmarkServer server, InetSocketAddress address, int number)
            throws IOException {
        LoadGeneratorConnection stream = connect(address);
        String header = stream.request(
                "<?xml version='1.0'?><stream:stream xmlns='jabber:component:accept'"
                        + " xmlns:stream='http://etherx.jabber.org/streams' to='" + server.component(number) + "'>",
                " id=");
        String rest = stream.request("", ">");
        char quote = rest.charAt(0);
        String id = rest.substring(1, rest.indexOf(quote, 1));
        if (header.isEmpty()) {
            throw new IOException("no stream header");
        }
        stream.request("<handshake>" + Digests.sha1Hex(id + server.secret(number)) + "</handshake>", "<handshake");
        stream.request("", ">");
        return stream;
    }

    /**
     * Makes the component send messages to its own JID until one arrives. A server may accept a component's connection
     * before it starts to route stanzas to it.
     */
    private void reached(LoadGeneratorConnection component, String jid, long until) throws IOException {
        for (int i = 0; System.nanoTime() < until; i++) {
            String hello = "hello" + i;
            String message =
                    "<message from='" + jid + "' to='" + jid + "' type='chat'><body>" + hello + "</body></message>";
            String answer = component.request(message, "</message>");
            if (answer.contains(hello) && !answer.contains("<error")) {
                return;
            }
            ThroughputWorkload.after(this, 1);
        }
        throw new IOException("nothing arrives at " + jid);
    }

    private void scram(LoadGeneratorConnection stream, String user) throws IOException {
        ScramClient scram = new ScramClient(user, salted);
        stream.request(scram.response(stream.request(scram.auth(), ScramClient.CHALLENGE_END)), "<success");
        stream.request("", ">");
    }

    /** Closes all streams and waits up to two minutes for the server to close them too. */
    void endAll() throws IOException {
        List<CompletableFuture<Void>> ends =
                List.copyOf(streams).stream().map(LoadGeneratorConnection::end).toList();
        LoadGeneratorConnection.await(
                CompletableFuture.allOf(ends.toArray(CompletableFuture[]::new)), "the end", END_SECONDS);
    }

    /**
     * Closes all connections and stops the event loop. If the server does not close its streams in time, they are
     * closed from this side and no error is reported, because the measurement is already complete.
     */
    @Override
    public void close() {
        try {
            endAll();
        } catch (IOException late) {
            streams.forEach(LoadGeneratorConnection::close);
        } finally {
            group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
        }
    }
}
