package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.stream.BufferUsageListener;
import org.trestle.xmpp.stream.ConferenceUrlParameters;
import org.trestle.xmpp.stream.InputState;
import org.trestle.xmpp.stream.StanzaWrittenListener;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.StreamManagementCallbacks;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.BindResult;
import org.trestle.xmpp.stream.c2s.ResumeResult;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;

/**
 * A client or component of a {@link TestCluster}. The stanzas that it receives are queued in order until the test
 * expects them.
 */
public final class Peer extends PeerInbox {
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    public volatile EventLoop loop;
    private final int number = NUMBERS.incrementAndGet();
    private final CompletableFuture<@Nullable StreamError> ended = new CompletableFuture<>();
    private final BlockingQueue<Boolean> readings = new LinkedBlockingQueue<>();
    private volatile ConferenceUrlParameters query = ConferenceUrlParameters.NONE;
    public final BlockingQueue<Boolean> requests = new LinkedBlockingQueue<>();
    private volatile @Nullable StreamListener listener;
    private volatile Runnable onInput = () -> {};

    /** How often the server has checked whether this peer has sent anything. */
    public final AtomicInteger checks = new AtomicInteger();

    private final AtomicBoolean hasSent = new AtomicBoolean();
    public final BlockingQueue<Boolean> spaces = new LinkedBlockingQueue<>();
    public volatile @Nullable Instant validUntil;
    private volatile boolean writable = true;

    /** Whether the peer's socket keeps accepting some output. */
    public volatile boolean readsSlowly;

    public volatile boolean wasReset;
    public volatile ConnectionPeer.Path path = ConnectionPeer.Path.DIRECT;

    public volatile InputState inputState = InputState.CURRENT;
    public volatile boolean leftDuringLogin;

    /** Whether the peer's stanzas keep arriving after the server has ended the stream gracefully. */
    public volatile boolean hasStanzasInFlight;

    /** The link of which this peer is a connection, or null if the peer connects directly. */
    public volatile @Nullable FakeConnector connector;

    private boolean open = true;
    private boolean abandoned;
    /**
     * Whether the stream was dropped while it was dispatching a stanza. A real stream may have more stanzas to
     * dispatch.
     */
    public volatile boolean droppedDuringDispatch;

    private volatile boolean endedItself;
    private @Nullable StanzaWrittenListener watch;
    private @Nullable BufferUsageListener buffers;

    /** The bytes that the peer has not read; negative while it reads. */
    private long unread = -1;

    private int sent;
    /** The output that has not reached the socket while writes are blocked; null otherwise. */
    private @Nullable List<Stanza> blockedOutput;

    public Peer(EventLoop loop, Jid jid) {
        super(jid);
        this.loop = loop;
    }

    @Override
    void awaitIdle() {
        TestEventLoops.awaitIdle(loop);
    }

    private <T> T await(CompletionStage<T> stage) throws Exception {
        T result = TestCluster.await(stage);
        awaitIdle();
        return result;
    }

    /** Returns whether the node regards this peer as stalled, which makes it an early victim when memory is short. */
    public boolean isStalled() {
        return listener instanceof Endpoint endpoint && endpoint.memory().isStalled();
    }

    public static Peer bind(TestCluster.Node node, EventLoop loop, BareJid account, @Nullable String resource)
            throws Exception {
        return bind(node, loop, account, resource, ConferenceUrlParameters.NONE);
    }

    /** Binds a resource for a client with these URL parameters. */
    public static Peer bind(
            TestCluster.Node node,
            EventLoop loop,
            BareJid account,
            @Nullable String resource,
            ConferenceUrlParameters query)
            throws Exception {
        Peer peer = new Peer(loop, account);
        peer.query = query;
        return peer.adopt(assertInstanceOf(BindResult.Bound.class, peer.bind(node, resource)));
    }

    /** Continues as the session that a bind request has created. */
    public Peer adopt(BindResult.Bound bound) {
        jid = bound.jid();
        listener = bound.listener();
        return this;
    }

    public BindResult bind(TestCluster.Node node, @Nullable String resource) throws Exception {
        BindResult result = await(login(node, resource));
        if (connector != null && result instanceof BindResult.Bound bound) {
            connector.onAccepted(node, bound.jid());
            awaitIdle();
        }
        return result;
    }

    /** Starts binding a resource without waiting for the result. */
    public CompletableFuture<BindResult> login(TestCluster.Node node, @Nullable String resource) {
        Connection stream = new Connection();
        BareJid account = (BareJid) jid;
        return CompletableFuture.supplyAsync(() -> node.core.clientHost().bind(stream, account, resource), loop)
                .thenCompose(stage -> stage);
    }

    public static Peer attach(TestCluster.Node node, EventLoop loop, DomainJid domain, String secret) throws Exception {
        return new Peer(loop, domain).attach(node, secret);
    }

    public Peer attach(TestCluster.Node node, String secret) throws Exception {
        listener = assertInstanceOf(ComponentHandshakeResult.Accepted.class, handshake(node, secret))
                .listener();
        if (connector != null) {
            connector.onAccepted(node, jid);
            awaitIdle();
        }
        return this;
    }

    public ComponentHandshakeResult handshake(TestCluster.Node node, String secret) throws Exception {
        String streamId = "stream-" + number;
        String digest = TestCluster.digest(streamId, secret);
        Connection stream = new Connection();
        return await(CompletableFuture.supplyAsync(
                        () -> node.core
                                .components()
                                .handshake(
                                        stream,
                                        jid.domain(),
                                        streamId,
                                        digest,
                                        connector == null ? null : connector.handshake()),
                        loop)
                .thenCompose(stage -> stage));
    }

    /** Runs a task on the peer's event loop and waits for its result and its effects. */
    public <T> T on(Supplier<T> task) throws Exception {
        return await(CompletableFuture.supplyAsync(task, loop));
    }

    private void markSent() {
        hasSent.set(true);
        loop.execute(() -> onInput.run());
    }

    /** Sends a whitespace keepalive. */
    public Peer space() {
        markSent();
        return this;
    }

    public Peer send(Stanza stanza) {
        markSent();
        loop.execute(() -> {
            StreamListener server = listener;
            if (!abandoned) {
                assertNotNull(server);
                server.stanza(stanza);
                droppedDuringDispatch |= abandoned;
            }
        });
        return this;
    }

    public Peer message(Message.Type type, String to, String body) {
        return send(new Message(type, Jid.of(to), null, null, null, body(body)));
    }

    public Peer chat(Jid to, String body) {
        return message(Message.Type.CHAT, to.toString(), body);
    }

    /** Sends initial presence and waits until the server reflects it, which shows that it has taken effect. */
    public Peer available(int priority) throws Exception {
        send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                null,
                Element.of("priority", Namespaces.CLIENT)
                        .text(Integer.toString(priority))
                        .build()));
        expectPresence(Presence.Type.AVAILABLE, jid);
        return this;
    }

    /** Returns the next stanza without waiting, or null if there is none. */
    @Nullable
    public Stanza next() throws Exception {
        awaitIdle();
        return inbox.poll();
    }

    /** Asserts that no stanza is pending, by pinging the server and expecting the response next. */
    public Peer expectNothing() throws Exception {
        String id = "nothing-" + NUMBERS.incrementAndGet();
        // An anonymous user reaches no other domain than its own.
        boolean anonymous = AnonymousUsernames.matchesFormat(String.valueOf(jid.local()));
        send(Iq.of(
                Iq.Type.GET,
                null,
                Jid.of(anonymous ? jid.domain() : TestCluster.DOMAIN),
                id,
                Element.of("ping", "urn:xmpp:ping").build()));
        expectIq(Iq.Type.RESULT, id);
        return this;
    }

    /** Waits for the stream to end, and returns its stream error or null if there was none. */
    @Nullable
    public StreamError ended() throws Exception {
        return await(ended);
    }

    public boolean isEnded() {
        return ended.isDone();
    }

    /** Waits until the server pauses or resumes reading, and returns whether it now reads. */
    public boolean reading() throws Exception {
        Boolean on = readings.poll(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertNotNull(on, "reading was not changed");
        return on;
    }

    /** Returns whether the server's latest decision was to read. */
    public boolean isReading() {
        return readings.stream().reduce(true, (earlier, later) -> later);
    }

    public boolean readingUnchanged() {
        return readings.isEmpty();
    }

    /** Sets whether the peer keeps up with its output. */
    public Peer writable(boolean now) throws Exception {
        writable = now;
        on(() -> {
            StreamListener server = listener;
            if (now && server != null) {
                server.writable();
            }
            return now;
        });
        return this;
    }

    /** Keeps all further output from reaching the socket, until the connection breaks. */
    public Peer blockWrites() throws Exception {
        on(() -> blockedOutput = new ArrayList<>());
        return this;
    }

    /** From now on what the peer is sent counts as unread output in direct memory. */
    public Peer stopsReading() throws Exception {
        on(() -> unread = 0);
        return writable(false);
    }

    /** The stream reports this much unread output. */
    public void reportsOutput(long bytes) throws Exception {
        on(() -> {
            assertNotNull(buffers);
            buffers.directOutput(bytes);
            return true;
        });
    }

    /** Breaks the connection without ending the stream. */
    public Peer breakConnection() throws Exception {
        on(() -> {
            terminate(null, true);
            return true;
        });
        return this;
    }

    /** The client ends its stream. */
    public Peer closeStream() throws Exception {
        on(() -> {
            endedItself = open;
            terminate(null, false);
            return true;
        });
        return this;
    }

    /** Ends the connection as a yielding connector does. A service account closes its stream, and a component only its socket. */
    public void releaseLease() {
        loop.execute(() -> {
            StreamListener server = listener;
            if (open && server != null) {
                boolean isComponent = jid instanceof DomainJid;
                if (isComponent) {
                    server.nonza(ConnectorProtocol.RELEASE);
                }
                endedItself = !isComponent;
                terminate(null, isComponent);
            }
        });
    }

    /** Enables stream management and returns the resumption ID. */
    @Nullable
    public String enable(boolean resume, int seconds) throws Exception {
        return on(() -> {
            StreamManagementCallbacks.Enabled enabled = management().enable(resume, seconds);
            assertNotNull(enabled);
            return enabled.id();
        });
    }

    /** Returns the server's side of this peer. */
    public Endpoint endpoint() {
        return assertInstanceOf(Endpoint.class, listener);
    }

    public StreamManagementCallbacks management() {
        StreamListener server = listener;
        assertNotNull(server);
        StreamManagementCallbacks management = server.management();
        assertNotNull(management);
        return management;
    }

    /** Sends a client state indication (XEP-0352). */
    public Peer nonza(String name) throws Exception {
        assertEquals(true, isNonzaHandled(Element.of(name, "urn:xmpp:csi:0").build()));
        return this;
    }

    /** Sends a nonza and returns whether the server recognizes it. */
    public boolean isNonzaHandled(Element element) throws Exception {
        return on(() -> {
            StreamListener server = listener;
            assertNotNull(server);
            return server.nonza(element);
        });
    }

    /** Acknowledges this many received stanzas. */
    public @Nullable StreamError acknowledge(int count) throws Exception {
        return on(() -> management().acknowledged(count));
    }

    /** Returns how many of this peer's stanzas the server has handled. */
    public int handled() throws Exception {
        return on(() -> management().handled());
    }

    /** Requests an acknowledgement. The result completes when the stanzas would survive a node failure. */
    public CompletableFuture<Integer> safe() throws Exception {
        CompletableFuture<Integer> answer = new CompletableFuture<>();
        on(() -> {
            management().whenDurable(answer::complete);
            return true;
        });
        return answer;
    }

    /** Starts {@link #resume} without waiting for the result. */
    public CompletableFuture<ResumeResult> resuming(TestCluster.Node node, Peer fresh, String id, int count) {
        Connection stream = fresh.new Connection();
        BareJid account = (BareJid) jid.bare();
        fresh.jid = jid;
        return CompletableFuture.supplyAsync(
                        () -> node.core.clientHost().resume(stream, account, id, count), fresh.loop)
                .thenCompose(stage -> stage);
    }

    /** Resumes this peer's session on the new connection {@code fresh}. */
    public ResumeResult resume(TestCluster.Node node, Peer fresh, String id, int count) throws Exception {
        ResumeResult result = TestCluster.await(resuming(node, fresh, id, count));
        if (result instanceof ResumeResult.Resumed resumed) {
            fresh.listener = resumed.listener();
        }
        awaitIdle();
        return result;
    }

    private void terminate(@Nullable StreamError error, boolean broken) {
        if (open) {
            open = false;
            if (buffers != null) {
                buffers.directOutput(0);
            }
            ended.complete(error);
            // Like a real stream, report the close in the next event loop iteration.
            loop.execute(() -> {
                if (watch != null) {
                    watch.connectionClosed();
                }
                StreamListener server = listener;
                if (server != null && broken) {
                    server.broken();
                } else if (server != null) {
                    server.closed();
                }
            });
        }
    }

    private final class Connection implements XmppStream {
        @Override
        public boolean isFromConnector() {
            return connector != null;
        }

        @Override
        public @Nullable LeaseRequest leaseRequest() {
            return connector == null ? null : connector.leaseRequest();
        }

        @Override
        public void sendXml(String xml) {
            if (connector != null && xml.equals(ConnectorProtocol.YIELD.toString())) {
                connector.onYieldRequested();
            }
        }

        @Override
        public boolean isPasswordLogin() {
            return true;
        }

        @Override
        public @Nullable Instant validUntil() {
            return validUntil;
        }

        @Override
        public void requestAcknowledgement() {
            requests.add(true);
        }

        @Override
        public CompletionStage<Void> moveTo(EventLoop target) {
            if (loop.equals(target)) {
                return CompletableFuture.completedFuture(null);
            }
            CompletableFuture<Void> moved = new CompletableFuture<>();
            loop.execute(() -> {
                loop = target;
                target.execute(() -> moved.complete(null));
            });
            return moved;
        }

        @Override
        public ConferenceUrlParameters query() {
            return query;
        }

        @Override
        public EventLoop loop() {
            return loop;
        }

        @Override
        public boolean wasReset() {
            return wasReset;
        }

        @Override
        public ConnectionPeer connectionPeer() {
            return new ConnectionPeer(peer(), ConnectionPeer.UNKNOWN, path, null);
        }

        @Override
        public InetSocketAddress peer() {
            return new InetSocketAddress("127.0.0.1", number);
        }

        @Override
        public boolean hasAcceptedOutputWithin(Duration period) {
            return readsSlowly;
        }

        @Override
        public InputState inputState() {
            return inputState;
        }

        @Override
        public boolean leftDuringLogin() {
            return leftDuringLogin;
        }

        @Override
        public boolean secured() {
            return true;
        }

        @Override
        public boolean send(Stanza stanza) {
            assertEquals(true, loop.inEventLoop());
            if (!open) {
                return false;
            }
            int count = ++sent;
            if (unread >= 0 && buffers != null) {
                unread += stanza.payload().length;
                buffers.directOutput(unread);
            }
            if (blockedOutput != null) {
                return blockedOutput.add(stanza);
            }
            if (watch != null) {
                loop.execute(() -> watch.written(count)); // Like a real stream, flush at the end of the iteration.
            }
            return (ignoresPresence && stanza instanceof Presence) || inbox.add(stanza);
        }

        @Override
        public void watch(StanzaWrittenListener other) {
            watch = other;
        }

        @Override
        public void watchBuffers(BufferUsageListener other) {
            buffers = other;
        }

        @Override
        public boolean writable() {
            return writable;
        }

        @Override
        public void reading(boolean on) {
            readings.add(on);
        }

        @Override
        public boolean receivedSinceLastCheck() {
            checks.incrementAndGet();
            return hasSent.getAndSet(false);
        }

        @Override
        public boolean watchInput(Runnable inputListener) {
            onInput = inputListener;
            return true;
        }

        @Override
        public boolean hasEnded() {
            return ended.isDone();
        }

        @Override
        public boolean endedByPeer() {
            return endedItself;
        }

        @Override
        public void keepAlive() {
            spaces.add(true);
        }

        @Override
        public void close(@Nullable StreamError error) {
            terminate(error, false);
        }

        @Override
        public void closeAfterInFlight(StreamError error) {
            if (!hasStanzasInFlight) {
                close(error);
            }
        }

        @Override
        public void drop() {
            abandoned = true;
            listener = null;
            terminate(null, false);
        }

        @Override
        public void reset() {
            terminate(null, true);
        }

        @Override
        public void abandon(StreamError error) {
            abandoned = true;
            listener = null;
            terminate(error, false);
        }
    }
}
