package org.trestle.edge;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.JdkSslContext;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.trestle.edge.protocol.ControlCodec;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.EdgePolicy;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.TunnelIdentity;
import org.trestle.edge.protocol.TunnelTicket;
import org.trestle.turn.credentials.CredentialSnapshot;

/** The node's end of a control link, operated step by step by a test. */
final class MockNode implements AutoCloseable {
    private final TestEdge edge;
    private final Socket socket;
    private final EmbeddedChannel codec = new EmbeddedChannel(new ControlCodec(ControlCodec.MAX_EDGE_FRAME_BYTES));

    MockNode(TestEdge edge, TunnelIdentity identity) throws IOException {
        this.edge = edge;
        SSLContext tls = ((JdkSslContext) identity.clientContext(edge.token().fingerprint())).context();
        socket = tls.getSocketFactory().createSocket(edge.inner(), TestEdge.TUNNEL);
        socket.setSoTimeout(TestEdge.TIMEOUT_MILLIS);
        socket.setTcpNoDelay(true);
    }

    /** Sends a first message on a new link, and returns the edge's answer. */
    static ControlMessage greet(TestEdge edge, TunnelIdentity identity, ControlMessage greeting) throws IOException {
        try (MockNode node = new MockNode(edge, identity)) {
            node.send(greeting);
            return node.next();
        }
    }

    /** Connects as a serving node of a cluster with these members. */
    static MockNode serving(TestEdge edge, TunnelIdentity identity, String id, String... members) throws IOException {
        return servingIn("", edge, identity, id, members);
    }

    static MockNode servingIn(String site, TestEdge edge, TunnelIdentity identity, String id, String... members)
            throws IOException {
        MockNode node = new MockNode(edge, identity);
        node.send(new ControlMessage.Hello(ControlMessage.VERSION, id, "instance of " + id, id, site));
        assertInstanceOf(ControlMessage.Welcome.class, node.next());
        node.send(new ControlMessage.Configure(
                new EdgePolicy(Set.of(members), false, Set.of("join.example.net"), CredentialSnapshot.EMPTY)));
        node.heartbeat(true);
        return node;
    }

    ControlMessage.HeartbeatReply heartbeat(boolean accepting) throws IOException {
        send(new ControlMessage.Heartbeat(0, accepting));
        return assertInstanceOf(ControlMessage.HeartbeatReply.class, next());
    }

    /** Fails if the edge has sent anything else first, so it also verifies that no client was offered. */
    EdgeStatusReport report() throws IOException {
        send(new ControlMessage.StatusRequest(false));
        return assertInstanceOf(ControlMessage.Status.class, next()).report();
    }

    ControlMessage.Open offer() throws IOException {
        return assertInstanceOf(ControlMessage.Open.class, next());
    }

    Socket dial(TunnelTicket ticket) throws IOException {
        Socket data = new Socket(edge.inner(), TestEdge.TUNNEL);
        data.setSoTimeout(TestEdge.TIMEOUT_MILLIS);
        data.getOutputStream().write(ByteBufUtil.getBytes(ticket.preamble()));
        return data;
    }

    void send(ControlMessage message) throws IOException {
        codec.writeOutbound(message);
        ByteBuf frame = codec.readOutbound();
        socket.getOutputStream().write(ByteBufUtil.getBytes(frame));
        frame.release();
    }

    ControlMessage next() throws IOException {
        byte[] bytes = new byte[4096];
        while (codec.inboundMessages().isEmpty()) {
            int length = socket.getInputStream().read(bytes);
            if (length < 0) {
                throw new EOFException("the edge has closed the control link");
            }
            codec.writeInbound(Unpooled.copiedBuffer(bytes, 0, length));
        }
        return codec.readInbound();
    }

    Socket socket() {
        return socket;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
