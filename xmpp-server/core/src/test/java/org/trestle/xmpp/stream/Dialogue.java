package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.ssl.SslContext;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.base.address.IpNetwork;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.stream.c2s.ClientPortListener;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.c2s.WebSocketBoshAcceptor;
import org.trestle.xmpp.stream.component.ComponentPortListener;
import org.trestle.xmpp.stream.component.ComponentSettings;
import org.trestle.xmpp.stream.transport.HttpTransportSecurity;
import org.trestle.xmpp.stream.transport.tcp.TcpTransport;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;
import org.trestle.xmpp.stream.transport.websocket.WebSocketTransport;

/**
 * Plays a dialogue against a complete pipeline on an in-memory channel. A line that starts with {@code #} is a comment.
 * The other lines are:
 *
 * <p>{@code ! setting value} configures the test before anything is sent: component, plain, peer, refuse, refuse-bind,
 * early, slow-bind, networks, login, or websocket with https or http, which sends each text as a frame.
 *
 * <p>{@code > text} sends the text to the server; \n, \0 and \xHH denote bytes.
 *
 * <p>{@code < text} expects exactly this output since the previous such line; an empty pair of braces matches any
 * quoted value.
 *
 * <p>{@code + 30s} advances the clock.
 *
 * <p>{@code = state} expects the connection to be closed, open or paused, or expects an event that the session or host
 * recorded.
 *
 * <p>{@code = told text} expects the login events reported since the previous such line; without a text, it expects
 * none.
 *
 * <p>{@code * event} triggers an external event, such as the result of a slow bind or a shutdown.
 */
final class Dialogue {
    private static final String OPEN = "<stream:stream xmlns='jabber:client'"
            + " xmlns:stream='http://etherx.jabber.org/streams' to='example.com' version='1.0'>";
    private static final String OPENED = "<?xml version='1.0'?><stream:stream xmlns='jabber:client'"
            + " xmlns:stream='http://etherx.jabber.org/streams' from='example.com' id='{}' version='1.0' xml:lang='en'>";
    private static final String COMPONENT = "<stream:stream xmlns='jabber:component:accept'"
            + " xmlns:stream='http://etherx.jabber.org/streams' to='bridge.example.com'>";
    private static final String COMPONENT_OPENED = "<?xml version='1.0'?><stream:stream"
            + " xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams'"
            + " from='bridge.example.com' id='{}'>";
    private static final Pattern HEX = Pattern.compile("\\\\x([0-9A-F]{2})");

    private final boolean byteByByte;
    private final Supplier<SslContext> tls;
    private final FakeHost host = new FakeHost();
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final StringBuilder back = new StringBuilder();

    private boolean component;
    private boolean tlsRequired = true;
    private List<IpNetwork> networks = List.of();
    private InetSocketAddress peer = new InetSocketAddress("127.0.0.1", 40000);
    private boolean login;
    private @Nullable HttpTransportSecurity web;
    private EmbeddedChannel channel = new EmbeddedChannel();

    Dialogue(boolean byteByByte, Supplier<SslContext> tls) {
        this.byteByByte = byteByByte;
        this.tls = tls;
    }

    void play(List<String> lines) {
        boolean begun = false;
        for (String line : lines) {
            String rest = line.length() > 2 ? line.substring(2) : "";
            switch (line.isEmpty() ? '#' : line.charAt(0)) {
                case '!' -> setting(rest);
                case '#' -> {}
                default -> {
                    if (!begun) {
                        begun = true;
                        connect();
                    }
                    step(line.charAt(0), rest);
                }
            }
        }
        end();
    }

    private void setting(String line) {
        String[] words = line.split(" ");
        switch (words[0]) {
            case "component" -> component = true;
            case "plain" -> tlsRequired = false;
            case "login" -> login = true;
            case "websocket" ->
                web = new HttpTransportSecurity(
                        ConnectionPeer.direct(peer),
                        words[1].equals("https"),
                        "example.com:8443",
                        ConferenceUrlParameters.NONE,
                        "");
            case "peer" -> peer = new InetSocketAddress(words[1], 40000);
            case "networks" -> networks = List.of(IpNetwork.of(words[1]));
            case "refuse" -> host.accepting = false;
            case "elsewhere" -> host.elsewhere = words[1];
            case "early" -> host.early = true;
            case "slow-bind" -> host.slowBind = true;
            case "refuse-bind" -> host.refuseBind = StanzaError.Condition.valueOf(words[1]);
            default -> throw new IllegalArgumentException(line);
        }
    }

    private void connect() {
        boolean required = tlsRequired && !login;
        StreamLimits limits = StreamLimits.DEFAULT;
        Pipe pipe = new Pipe(peer);
        channel = pipe;
        channel.config().setAllocator(allocator);
        pipe.register();
        channel.freezeTime();
        if (web != null) {
            WebSocketBoshAcceptor streams = new WebSocketBoshAcceptor(
                    channel.eventLoop().parent(), new ClientSettings(required, 3, limits), host);
            channel.pipeline().addLast(streams.webSocket(channel, web, () -> host.events.add("known")));
            return;
        }
        TcpXmppStreamAcceptor.Connections connections = component
                ? ComponentPortListener.connections(new ComponentSettings(networks, limits), host)
                : ClientPortListener.connections(new ClientSettings(required, 3, limits), host);
        channel.pipeline().addLast(new TcpXmppStreamAcceptor.Initializer(limits, tls, connections));
        if (login) {
            send(OPEN);
            send("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>AGp1bGlldABzZWNyZXQ=</auth>");
            send(OPEN);
            send("<iq id='b' type='set'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'>"
                    + "<resource>balcony</resource></bind></iq>");
            assertTrue(back().endsWith("juliet@example.com/balcony</jid></bind></iq>"));
        }
    }

    private void step(char kind, String text) {
        switch (kind) {
            case '>' -> send(text.replace("{open}", OPEN).replace("{component}", COMPONENT));
            case '<' ->
                expect(text.replace("{opened}", OPENED).replace("{component-opened}", COMPONENT_OPENED), back());
            case '+' -> {
                channel.advanceTimeBy(
                        Duration.parse("PT" + text.toUpperCase(Locale.ROOT)).toMillis(), TimeUnit.MILLISECONDS);
                channel.runScheduledPendingTasks();
                channel.runPendingTasks();
            }
            case '=' -> seen(text);
            case '*' -> outside(text);
            default -> throw new IllegalArgumentException(kind + " " + text);
        }
    }

    private void seen(String what) {
        channel.runPendingTasks();
        switch (what) {
            case "closed" -> assertTrue(!channel.isOpen(), "the connection is still open");
            case "open" -> assertTrue(channel.isOpen(), "the connection is closed");
            case "paused" -> assertTrue(!channel.config().isAutoRead(), "the server continues reading");
            default -> {
                if (what.startsWith("told")) {
                    assertEquals(what, ("told " + String.join("; ", host.received)).trim());
                    host.received.clear();
                } else {
                    assertEquals(what.replace("seen ", ""), String.join(", ", host.events));
                }
            }
        }
    }

    private void outside(String what) {
        switch (what) {
            case "bind" -> host.answerBind(stream(), (FullJid) Jid.of("juliet@example.com/balcony"));
            case "slow-success" -> host.mechanisms.slow.complete(new SaslStep.Success(new byte[0], "juliet"));
            case "pause" -> stream().reading(false);
            case "resume" -> stream().reading(true);
            case "shutdown" ->
                carried()
                        .close(StreamError.of(
                                StreamError.Condition.SYSTEM_SHUTDOWN,
                                "this node has lost quorum; connect to another node"));
            case "move" -> carried().close(StreamError.seeOtherHost("node2.example.com", "this node is being drained"));
            case "disconnect" -> channel.close();
            default -> throw new IllegalArgumentException(what);
        }
        channel.runPendingTasks();
    }

    private XmppStream stream() {
        return Objects.requireNonNull(host.stream);
    }

    private StreamLifecycleHandler carried() {
        WebSocketTransport framed = channel.pipeline().get(WebSocketTransport.class);
        return framed != null ? framed.stream() : channel.pipeline().get(TcpTransport.class).stream();
    }

    private void send(String text) {
        byte[] bytes = bytes(text);
        if (!byteByByte) {
            receive(bytes, 0, bytes.length);
            return;
        }
        for (int i = 0; i < bytes.length; i++) {
            receive(bytes, i, 1);
        }
    }

    private void receive(byte[] bytes, int from, int length) {
        if (channel.isOpen()) {
            ByteBuf in = allocator.buffer(length).writeBytes(bytes, from, length);
            channel.writeInbound(web == null ? in : new TextWebSocketFrame(in));
        }
    }

    private static byte[] bytes(String text) {
        Matcher matcher = HEX.matcher(text.replace("\\n", "\n").replace("\\0", "\0"));
        byte[] ascii = matcher.replaceAll(hex -> String.valueOf((char) (0xE000 + Integer.parseInt(hex.group(1), 16))))
                .getBytes(StandardCharsets.UTF_8);
        // The characters from U+E000 are placeholders for single bytes, and each takes three bytes in UTF-8.
        ByteBuf out = Unpooled.buffer(ascii.length);
        for (int i = 0; i < ascii.length; i++) {
            if ((ascii[i] & 0xff) == 0xEE) {
                out.writeByte((ascii[i + 1] & 0x3f) << 6 | (ascii[i + 2] & 0x3f));
                i += 2;
            } else {
                out.writeByte(ascii[i]);
            }
        }
        byte[] bytes = new byte[out.readableBytes()];
        out.readBytes(bytes);
        return bytes;
    }

    private String back() {
        channel.runPendingTasks();
        for (Object out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
            back.append(text(out));
            ReferenceCountUtil.release(out);
        }
        String text = back.toString();
        back.setLength(0);
        return text;
    }

    /** Renders a non-text frame as its type name. Each frame ends with a vertical bar. */
    private String text(Object out) {
        if (!(out instanceof ByteBuf bytes)) {
            return out.getClass().getSimpleName().replace("WebSocketFrame", "") + '|';
        }
        if (web == null) {
            return bytes.toString(StandardCharsets.UTF_8);
        }
        StringBuilder frames = new StringBuilder();
        while (bytes.isReadable()) {
            assertEquals(0x81, bytes.readUnsignedByte(), "a complete text frame");
            int length = bytes.readUnsignedByte();
            length = length == 126 ? bytes.readUnsignedShort() : length;
            frames.append(bytes.readCharSequence(length, StandardCharsets.UTF_8))
                    .append('|');
        }
        return frames.toString();
    }

    private static void expect(String pattern, String actual) {
        StringBuilder regex = new StringBuilder();
        for (String literal : pattern.split("\\{}", -1)) {
            regex.append(regex.length() == 0 ? "" : "[^'<>]*").append(Pattern.quote(literal));
        }
        if (!actual.matches(regex.toString())) {
            assertEquals(pattern, actual);
        }
    }

    private void end() {
        assertEquals("", back(), "the server sent unexpected output");
        channel.close();
        channel.runPendingTasks();
        channel.releaseOutbound();
        channel.releaseInbound();
        assertEquals(
                0, allocator.metric().usedDirectMemory() + allocator.metric().usedHeapMemory(), "buffers were leaked");
    }

    private static final class Pipe extends EmbeddedChannel {
        private final InetSocketAddress peer;

        Pipe(InetSocketAddress peer) {
            super(false, false);
            this.peer = peer;
        }

        @Override
        public SocketAddress remoteAddress() {
            return peer;
        }

        @Override
        public void register() {
            try {
                super.register();
            } catch (Exception notRegistered) { // The channel declares this checked exception.
                throw new IllegalStateException(notRegistered);
            }
        }
    }
}
