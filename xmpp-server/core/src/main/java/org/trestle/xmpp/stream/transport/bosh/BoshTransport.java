package org.trestle.xmpp.stream.transport.bosh;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.BufferUsageListener;
import org.trestle.xmpp.stream.InputPolicy;
import org.trestle.xmpp.stream.InputState;
import org.trestle.xmpp.stream.PerPortStreamRegistry;
import org.trestle.xmpp.stream.ServerHeader;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.StreamProtocolHandler;
import org.trestle.xmpp.stream.StreamTransport;
import org.trestle.xmpp.stream.TransportSecurity;
import org.trestle.xmpp.stream.transport.HttpTransportSecurity;
import org.trestle.xmpp.stream.transport.InboundFlowController;

/**
 * Transports a stream in HTTP requests and responses (XEP-0124, XEP-0206). There is no persistent connection: a request
 * is held until there is output, and the session ends after a period without requests.
 */
public final class BoshTransport implements StreamTransport {
    /** The path of the BOSH endpoint. */
    public static final String PATH = "/http-bind";

    private final Resources resources;
    private final HttpTransportSecurity client;
    private final StreamLimits limits;
    private final PerPortStreamRegistry endpoint;
    private final StreamLifecycleHandler stream;
    private final InboundFlowController input;
    private final BoshParameters parameters;
    private final BoshWindow window;
    private final BoshBuffers buffers;
    private final BoshOutput output = new BoshOutput();

    private final WorkShare share = new WorkShare(this::loop, () -> peer().unauthenticated());

    private volatile EventLoop loop;
    private volatile boolean authenticated;
    private BoshWindow.@Nullable Request current;
    private boolean headerDue = true;
    private @Nullable String domain;
    private String attributes = "";

    /**
     * The {@code report} and {@code time} attributes for the next response, which tell the client that it has missed an
     * earlier response (XEP-0124 9.2). Empty if there is nothing to report. A new report replaces an unsent one.
     */
    private String report = "";

    private boolean ending;
    /**
     * Whether the terminating response has been sent. Later requests are treated as requests for an unknown session.
     */
    private boolean ended;

    private boolean closed;
    private boolean flushPlanned;

    private @Nullable Future<?> deadline;
    private long lastPoll = Long.MIN_VALUE;
    /** The inactivity timeout, in seconds. */
    private long inactivitySeconds = BoshParameters.INACTIVITY_SECONDS;
    /** The time of the latest request or response. */
    private long lastActivityNanos;

    /**
     * The resources that the server assigns to a BOSH session.
     *
     * @param sid the BOSH session ID
     * @param ticket the session's slot in the connection limits
     * @param gone called once, when the session can no longer answer requests
     */
    public record Resources(String sid, EventLoop loop, ListenerConnectionLimiter.Ticket ticket, Runnable gone) {}

    public BoshTransport(
            Resources resources,
            HttpTransportSecurity client,
            BoshBody first,
            StreamLimits limits,
            PerPortStreamRegistry endpoint,
            Function<StreamLifecycleHandler, StreamProtocolHandler> protocol) {
        this.resources = resources;
        this.loop = resources.loop();
        this.client = client;
        this.limits = limits;
        this.endpoint = endpoint;
        this.lastActivityNanos = now();
        this.parameters = BoshParameters.of(first, client.isSecured());
        this.window = new BoshWindow(first.rid(), parameters.requests());
        this.buffers = new BoshBuffers(limits.buffers(), window, this::onLoop, this::abort);
        this.stream = new StreamLifecycleHandler(this, limits, endpoint.counters(), protocol);
        this.input = new InboundFlowController(new Input(), limits.buffers().input());
    }

    private final class Input implements InboundFlowController.Connection {
        @Override
        public @Nullable Token next() {
            return BoshTransport.this.next();
        }

        @Override
        public void handle(Token token) {
            stream.receive(token);
        }

        /** Does nothing, because a request is answered only when it has been parsed. */
        @Override
        public void read(boolean on) {}

        @Override
        public long unparsedBytes() {
            return current == null ? 0 : current.body().bytes();
        }

        @Override
        public ConnectionPeer peer() {
            return client.peer();
        }

        @Override
        public void abort() {
            BoshTransport.this.abort();
        }

        @Override
        public void execute(Runnable task) {
            stream.later(() -> runNow(task));
        }

        @Override
        public void runNow(Runnable task) {
            stream.run(() -> {
                task.run();
                answerHeldRequests();
            });
        }

        @Override
        public WorkShare share() {
            return share;
        }
    }

    /** Whether the client has authenticated. Thread-safe. */
    public boolean isAuthenticated() {
        return authenticated;
    }

    /** Runs a task on the session's event loop, and follows the session if it moves to another loop in the meantime. */
    @SuppressWarnings("ReferenceEquality")
    public void onLoop(Runnable task) {
        EventLoop now = loop;
        now.execute(() -> {
            if (now == loop) {
                task.run();
            } else {
                onLoop(task);
            }
        });
    }

    private long now() {
        return loop.ticker().nanoTime();
    }

    public void begin() {
        stream.connected();
        if (!endpoint.add(stream)) {
            abort();
        }
    }

    /** Handles a request. Its response may be sent much later. */
    public void request(BoshWindow.Request call) {
        input.markReceived();
        if (closed || ended || !window.add(call)) {
            call.answer().complete(BoshResponses.terminate("item-not-found"));
            abort();
            return;
        }
        inactivitySeconds = BoshParameters.INACTIVITY_SECONDS;
        lastActivityNanos = now();
        call.disconnected().thenRun(() -> onLoop(this::answerHeldRequests));
        input.drain();
        answerHeldRequests();
    }

    /** Returns the next token, in request ID order. */
    private @Nullable Token next() {
        while (true) {
            BoshWindow.Request call = current;
            if (call == null) {
                call = window.next();
                if (call == null) {
                    return null;
                }
                if (!startRequest(call.body())) {
                    return null;
                }
                current = call;
            }
            Token token = call.body().next(domain);
            if (headerDue && token instanceof Token.Child) {
                return new Token.Violation(Token.Rule.BAD_FORMAT, "the stream must be restarted (xmpp:restart)");
            }
            if (token != null) {
                return token;
            }
            current = null;
            if (call.body().pauses()) {
                pause(call.body().number("pause", 0));
            } else if (pollsTooOften(call.body())) {
                refuse("policy-violation");
                return null;
            }
        }
    }

    private boolean startRequest(BoshBody body) {
        if (!window.verifyKey(body)) {
            refuse("item-not-found");
            return false;
        }
        if (parameters.acknowledged()) {
            report = window.responseCache().acknowledged(body, now());
        }
        body.withLimits(authenticated ? limits.afterAuthentication() : limits.beforeAuthentication());
        if (headerDue && (domain == null || body.restarts())) {
            headerDue = false;
            body.withStreamHeader();
        }
        return true;
    }

    /**
     * Starts a pause that the client has requested (XEP-0124 10). All held requests are answered with empty bodies,
     * because a pausing client might not receive any payload.
     */
    private void pause(long seconds) {
        inactivitySeconds = seconds;
        while (window.held() > 0) {
            answer(BoshResponses.EMPTY);
        }
    }

    /** Whether a polling client sends empty requests more often than permitted (XEP-0124 12). */
    private boolean pollsTooOften(BoshBody body) {
        long now = now();
        boolean polls = parameters.hold() == 0 && body.isEmpty() && !headerDue && output.isEmpty() && !ending;
        boolean eager = polls
                && lastPoll != Long.MIN_VALUE
                && now - lastPoll < TimeUnit.SECONDS.toNanos(BoshParameters.POLLING_SECONDS);
        lastPoll = polls ? now : Long.MIN_VALUE;
        return eager;
    }

    private void refuse(String condition) {
        window.end(BoshResponses.terminate(condition));
        abort();
    }

    // The following methods send output in responses.

    private void scheduleFlush() {
        if (!flushPlanned) {
            flushPlanned = true;
            onLoop(this::answerHeldRequests);
        }
    }

    /** Answers the oldest held request if there is output, or if more requests are held than the client asked for. */
    private void answerHeldRequests() {
        flushPlanned = false;
        for (BoshWindow.Request oldest = window.oldest(); !closed && oldest != null; oldest = window.oldest()) {
            if (oldest.disconnected().isDone()) {
                // The request's connection has closed. Keep the output for the next request.
                answer(BoshResponses.EMPTY);
            } else if ((isBusy() && !ending) || !isDue()) {
                break;
            } else {
                boolean slow = !writable();
                sendResponse();
                if (ending) {
                    ended = true;
                    window.end(BoshResponses.body(" type='terminate'", null));
                    onLoop(this::abort);
                    return;
                }
                if (slow) {
                    stream.writableAgain();
                }
            }
        }
        scheduleTimeout();
    }

    private boolean isDue() {
        return !output.isEmpty()
                || !attributes.isEmpty()
                || !report.isEmpty()
                || ending
                || window.held() > parameters.hold();
    }

    /** Returns whether the elements in the oldest held request are still being processed. */
    private boolean isBusy() {
        BoshWindow.Request oldest = window.oldest();
        BoshWindow.Request read = current;
        return oldest != null && read != null && oldest.rid() == read.rid();
    }

    private void sendResponse() {
        // Add an ack attribute, except to the first response, whose attributes already contain one.
        String ack = parameters.acknowledged() && !attributes.contains(" ack=") ? window.acknowledgement() : "";
        byte[] body = BoshResponses.body(attributes + report + ack, output.drain());
        report = "";
        attributes = "";
        answer(body);
    }

    private void answer(byte[] body) {
        lastActivityNanos = now();
        window.answer(body, lastActivityNanos);
    }

    /**
     * Schedules the session's only timer. If a request is held, the timer answers it when the wait time is over.
     * Otherwise it ends the session after the inactivity timeout.
     */
    private void scheduleTimeout() {
        cancel();
        chargeBuffers();
        if (!closed) {
            boolean none = window.held() == 0;
            long seconds = none ? inactivitySeconds : Math.max(1, parameters.waitSeconds());
            deadline = loop.schedule(
                    () -> onLoop(none ? this::onInactive : this::onWaitExpired),
                    lastActivityNanos + TimeUnit.SECONDS.toNanos(seconds) - now(),
                    TimeUnit.NANOSECONDS);
        }
    }

    private void chargeBuffers() {
        long beforeLogin = stream.listener() != null ? 0 : output.capacityBytes();
        if (beforeLogin > ConnectionBufferLimiter.MAX_UNREAD_BYTES && !ending) {
            abort();
        } else if (!closed) {
            buffers.update(beforeLogin);
        }
    }

    /** The last requests of a client that has left are parsed before its session ends. */
    private void onInactive() {
        if (input.state() == InputState.UNREAD || share.isWaiting()) {
            onWaitExpired();
        } else {
            abort();
        }
    }

    private void onWaitExpired() {
        lastActivityNanos = now();
        if (!closed && window.held() > 0 && !isBusy()) {
            sendResponse();
        }
        scheduleTimeout();
    }

    private void cancel() {
        Future<?> planned = deadline;
        deadline = null;
        if (planned != null) {
            planned.cancel(false);
        }
    }

    @Override
    public void open(ServerHeader header, @Nullable List<Element> features) {
        if (domain == null) {
            attributes = parameters.attributes(resources.sid(), header);
        }
        domain = header.from() == null ? "" : header.from();
        if (features != null) {
            sendXml(StreamLevelXmlBuilder.standalone(StreamLevelXmlBuilder.features(features)));
        }
    }

    @Override
    public void sendXml(String xml) {
        scheduleFlush();
        output.write(xml);
    }

    @Override
    public void send(Stanza stanza) {
        scheduleFlush();
        output.write(stanza);
        if (output.readableBytes() > limits.maxWaiting()) {
            endpoint.counters().count(Event.SLOW_PEER_DROPPED);
            abort();
        }
    }

    @Override
    public void watchBuffers(BufferUsageListener watch) {
        output.watch(watch);
    }

    @Override
    public void discard() {
        abort();
    }

    /** Does nothing, because the client sends requests regularly. */
    @Override
    public void keepAlive() {}

    @Override
    public void end(@Nullable StreamError error) {

        ending = true;
        String host = error == null ? null : error.host();
        if (host != null) {
            attributes += " type='terminate' condition='see-other-uri'";
            sendXml(BoshResponses.redirectUri(client.redirectUrl("http", host, PATH)));
        } else if (error != null) {
            attributes += " type='terminate' condition='" + BoshResponses.condition(error) + '\'';
            sendXml(StreamLevelXmlBuilder.standalone(StreamLevelXmlBuilder.error(error)));
        } else {
            attributes += " type='terminate'";
            onLoop(this::answerHeldRequests);
        }
    }

    @Override
    public void close() {
        onLoop(() -> {
            answerHeldRequests();
            abort();
        });
    }

    /** Ends the session and fails all held requests. */
    @Override
    public void abort() {
        if (closed) {
            return;
        }
        closed = true;
        output.close();
        cancel();
        window.end(BoshResponses.terminate("item-not-found"));
        buffers.release();

        endpoint.remove(stream);
        resources.gone().run();
        input.disconnected(stream.connectionEnded(false), () -> onLoop(this::disconnect));
    }

    private void disconnect() {
        try {
            stream.disconnected();
        } finally {
            resources.ticket().release();
        }
    }

    // The following methods report the transport's state and control its input.

    @Override
    public WorkShare share() {
        return share;
    }

    @Override
    public EventLoop loop() {
        return loop;
    }

    @Override
    public ConnectionPeer peer() {
        return client.peer();
    }

    @Override
    public TransportSecurity security() {
        return client;
    }

    @Override
    public boolean writable() {
        return output.isEmpty() || output.readableBytes() < limits.writeHighWater();
    }

    /** While a request is still being handled, the output waits for this node and not for the client. */
    @Override
    public boolean hasAcceptedOutputWithin(Duration period) {
        return isBusy();
    }

    @Override
    public boolean receivedSinceLastCheck() {
        return input.receivedSinceLastCheck();
    }

    @Override
    public void watchInput(Runnable inputListener) {
        input.watch(inputListener);
    }

    @Override
    public InputState inputState() {
        return input.state();
    }

    @Override
    public void readUntilClosed() {
        input.readUntilClosed();
    }

    @Override
    public void reading(boolean on) {
        input.wanted(on);
    }

    @Override
    public void suspendInput() {
        input.suspend();
    }

    @Override
    public void resumeInput() {
        input.resume();
        answerHeldRequests();
    }

    @Override
    public void established(InputPolicy policy, Priority priority) {
        input.open(policy, priority);
        buffers.priority(priority);
    }

    @Override
    public void authenticated() {
        buffers.priority(Priority.ANONYMOUS);
        authenticated = true;
        resources.ticket().authenticated();
    }

    @Override
    public void restart() {
        headerDue = true;
    }

    @Override
    public CompletionStage<Void> moveTo(EventLoop target) {
        CompletableFuture<Void> moved = new CompletableFuture<>();
        onLoop(() -> {
            cancel();
            loop = target;
            target.execute(() -> {
                scheduleTimeout();
                moved.complete(null);
            });
        });
        return moved;
    }
}
