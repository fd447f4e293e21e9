package org.trestle.bridge.link;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.protocol.connector.NodeList;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/** The world of a link under test: the nodes a, b and c, whose output the test writes, and a simulated clock. */
final class ScriptedNodes implements NodeDialer, ClientLink.LoginListener {
    static final DomainJid SERVER = DomainJid.of("example.com");
    static final Duration GIVE_UP_AFTER = Duration.ofSeconds(60);

    final SimTimers timers = new SimTimers();
    final List<Socket> sockets = new ArrayList<>();
    final List<NodeList> saved = new ArrayList<>();

    /** What the link has reported: the IDs of the stanzas, and the other events by name. */
    final List<String> events = new ArrayList<>();

    Consumer<Stanza> onReceived = stanza -> {};

    private final List<NodeAddress> addresses =
            Stream.of("a", "b", "c").map(host -> new NodeAddress(host, 1)).toList();
    final KnownNodes known = new KnownNodes(
            new KnownNodes.Configured(addresses, addresses, List.of(), null, null),
            new NodeList(List.of()),
            saved::add);

    FailoverLink.Environment environment(@Nullable Duration giveUpAfter) {
        return new FailoverLink.Environment(timers, this, known, giveUpAfter, "host");
    }

    static final class Socket implements NodeSocket {
        final String host;
        final NodeSocket.Listener link;
        private final StringBuilder written = new StringBuilder();
        boolean isMember = true;
        boolean isOnThisHost;
        boolean secured;
        boolean closed;
        boolean aborted;

        Socket(String host, NodeSocket.Listener link) {
            this.host = host;
            this.link = link;
        }

        void send(String xml) {
            link.received(Unpooled.wrappedBuffer(xml.getBytes(UTF_8)));
        }

        /** Returns what the link has written since the last call. */
        String take() {
            String text = written.toString();
            written.setLength(0);
            return text;
        }

        @Override
        public void write(byte[] bytes) {
            written.append(new String(bytes, UTF_8));
        }

        @Override
        public void startTls() {
            secured = true;
        }

        @Override
        public boolean isClusterMember() {
            return isMember;
        }

        @Override
        public boolean isOnThisHost() {
            return isOnThisHost;
        }

        @Override
        public void reading(boolean on) {}

        @Override
        public void close() {
            closed = true;
        }

        @Override
        public void abort() {
            aborted = true;
        }
    }

    @Override
    public NodeSocket connect(NodeAddress node, Port port, String domain, NodeSocket.Listener listener) {
        Socket socket = new Socket(node.host(), listener);
        sockets.add(socket);
        return socket;
    }

    /** Returns the open socket to a node. */
    Socket socket(String host) {
        return sockets.stream()
                .filter(socket -> socket.host.equals(host) && !socket.closed)
                .findFirst()
                .orElseThrow(() -> new AssertionError("the link is not connecting to " + host));
    }

    /** Lets time pass, in which only these sockets send heartbeats. */
    void pass(int millis, Socket... alive) {
        for (int passed = 0; passed < millis; passed += 250) {
            timers.advance(Duration.ofMillis(250));
            Stream.of(alive).filter(socket -> !socket.closed).forEach(socket -> socket.send(" "));
        }
    }

    static String streamError(String condition) {
        return new StreamFailure(condition, "").xml();
    }

    @Override
    public void received(Stanza stanza) {
        events.add(String.valueOf(stanza.id()));
        onReceived.accept(stanza);
    }

    @Override
    public void failed(StreamFailure failure) {
        events.add("failed: " + failure.condition());
    }

    @Override
    public void authenticated() {
        events.add("authenticated");
    }

    @Override
    public void refused(Element failure) {
        events.add("refused");
    }

    @Override
    public void bound(Iq answer) {
        events.add(answer.isError() ? "not bound" : "bound");
    }
}
