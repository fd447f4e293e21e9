package org.trestle.xmpp.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.net.Admission;
import org.trestle.net.buffer.BufferGuard;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Token;

/**
 * Transports a stream in HTTP requests and responses (XEP-0124, XEP-0206). There is no persistent connection: a request
 * is held until there is output, and the session ends after a period without requests.
 */
final class BoshStream implements Carrier {
    private final Place place;
    private final WebClient client;
    private final StreamLimits limits;
    private final Entrance entrance;
    private final CarriedStream stream;
    private final Inflow inflow;
    private final BoshTerms terms;
    private final BoshWindow window;
    private final BoshBuffers buffers;

    private volatile EventLoop loop;
    private volatile boolean known;
    private BoshWindow.@Nullable Call current;
    private boolean headerDue = true;
    private @Nullable String domain;
    private @Nullable ByteBuf unsaid;
    private @Nullable BufferWatch bufferWatch;
    private String attributes = "";

    /** The attributes that report a response that the client has missed (XEP-0124 9.2). A new report replaces an unsent one. */
    private String report = "";

    private boolean ending;
    /**
     * Whether the terminating response has been sent. Later requests are treated as requests for an unknown session.
     */
    private boolean ended;

    private boolean over;
    private boolean flushPlanned;

    private @Nullable Future<?> deadline;
    private long lastPoll = Long.MIN_VALUE;
    /** The inactivity timeout, in seconds. */
    private long patience = BoshTerms.INACTIVITY;
    /** The time of the latest request or response. */
    private long since;

    /**
     * The server resources that are assigned to a session.
     *
     * @param gone called once, when the session can no longer answer requests
     */
    record Place(String sid, EventLoop loop, Admission.Ticket ticket, Runnable gone) {}

    BoshStream(
            Place place,
            WebClient client,
            BoshBody first,
            StreamLimits limits,
            Entrance entrance,
            Function<CarriedStream, Protocol> protocol) {
        this.place = place;
        this.loop = place.loop();
        this.client = client;
        this.limits = limits;
        this.entrance = entrance;
        this.since = now();
        this.terms = BoshTerms.of(first, client.isSecured());
        this.window = new BoshWindow(first.rid(), terms.requests());
        this.buffers = new BoshBuffers(limits.buffers(), window, this::onLoop, this::abort);
        this.stream = new CarriedStream(this, limits, entrance.counters(), protocol);
        this.inflow = new Inflow(this::next, stream::take, on -> {});
    }

    /** Whether the client has authenticated. Thread-safe. */
    boolean isKnown() {
        return known;
    }

    /** Runs a task on the session's event loop, and follows the session if it moves to another loop in the meantime. */
    void onLoop(Runnable task) {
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

    void begin() {
        stream.connected();
        if (!entrance.add(stream)) {
            abort();
        }
    }

    /** Handles a request. Its response may be sent much later. */
    void request(BoshWindow.Call call) {
        inflow.came();
        if (over || ended || !window.add(call)) {
            call.answer().complete(BoshText.end("item-not-found"));
            abort();
            return;
        }
        patience = BoshTerms.INACTIVITY;
        since = now();
        call.gone().thenRun(() -> onLoop(this::answerWaiting));
        inflow.drain();
        answerWaiting();
    }

    /** Returns the next token, in request ID order. */
    private @Nullable Token next() {
        while (true) {
            BoshWindow.Call call = current;
            if (call == null) {
                call = window.next();
                if (call == null) {
                    return null;
                }
                if (!begins(call.body())) {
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
            } else if (isTooEager(call.body())) {
                refuse("policy-violation");
                return null;
            }
        }
    }

    private boolean begins(BoshBody body) {
        if (!window.isGenuine(body)) {
            refuse("item-not-found");
            return false;
        }
        if (terms.acknowledged()) {
            report = window.answered().acknowledged(body, now());
        }
        body.withLimits(known ? limits.afterAuthentication() : limits.beforeAuthentication());
        if (headerDue && (domain == null || body.restarts())) {
            headerDue = false;
            body.opens();
        }
        return true;
    }

    /** Answers all held requests with empty bodies, because a pausing client might not receive any payload. */
    private void pause(long seconds) {
        patience = seconds;
        while (window.held() > 0) {
            answer(BoshText.EMPTY);
        }
    }

    /** Whether a polling client sends empty requests more often than permitted (XEP-0124 12). */
    private boolean isTooEager(BoshBody body) {
        long now = now();
        boolean polls = terms.hold() == 0 && body.isEmpty() && !headerDue && unsaid == null && !ending;
        boolean eager =
                polls && lastPoll != Long.MIN_VALUE && now - lastPoll < TimeUnit.SECONDS.toNanos(BoshTerms.POLLING);
        lastPoll = polls ? now : Long.MIN_VALUE;
        return eager;
    }

    private void refuse(String condition) {
        window.end(BoshText.end(condition));
        abort();
    }

    // Output.

    private ByteBuf room() {
        ByteBuf room = unsaid;
        if (room == null) {
            room = Unpooled.buffer(1024);
            unsaid = room;
        }
        if (!flushPlanned) {
            flushPlanned = true;
            onLoop(this::answerWaiting);
        }
        return room;
    }

    /** Answers the oldest held request if there is output, or if more requests are held than the client asked for. */
    private void answerWaiting() {
        flushPlanned = false;
        for (BoshWindow.Call oldest = window.oldest(); !over && oldest != null; oldest = window.oldest()) {
            if (oldest.gone().isDone()) {
                answer(BoshText.EMPTY); // The client has disconnected, so the output waits for the next request.
            } else if ((isBusy() && !ending) || !isDue()) {
                break;
            } else {
                boolean slow = !writable();
                speak();
                if (ending) {
                    ended = true;
                    window.end(BoshText.body(" type='terminate'", null));
                    onLoop(this::abort);
                    return;
                }
                if (slow) {
                    stream.writableAgain();
                }
            }
        }
        limit();
    }

    private boolean isDue() {
        return unsaid != null || !attributes.isEmpty() || !report.isEmpty() || ending || window.held() > terms.hold();
    }

    /** Whether the oldest held request is still being read. */
    private boolean isBusy() {
        BoshWindow.Call oldest = window.oldest();
        BoshWindow.Call read = current;
        return oldest != null && read != null && oldest.rid() == read.rid();
    }

    private void speak() {

        // The attributes of the first response already include an acknowledgement.
        String ack = terms.acknowledged() && !attributes.contains(" ack=") ? window.acknowledgement() : "";
        byte[] body = BoshText.body(attributes + report + ack, unsaid);
        report = "";
        unsaid = null;
        reportUnsaid();
        attributes = "";
        answer(body);
    }

    private void answer(byte[] body) {
        since = now();
        window.answer(body, since);
    }

    /** Schedules the single timeout: for answering the held request, or else for the arrival of the next request. */
    private void limit() {
        cancel();
        chargeBuffers();
        if (!over) {
            boolean none = window.held() == 0;
            long seconds = none ? patience : Math.max(1, terms.longest());
            deadline = loop.schedule(
                    () -> onLoop(none ? this::abort : this::late),
                    since + TimeUnit.SECONDS.toNanos(seconds) - now(),
                    TimeUnit.NANOSECONDS);
        }
    }

    private void chargeBuffers() {
        long beforeLogin = unsaid == null || stream.listener() != null ? 0 : unsaid.capacity();
        if (beforeLogin > BufferGuard.MAX_UNREAD_BYTES && !ending) {
            abort();
        } else if (!over) {
            buffers.update(beforeLogin);
        }
    }

    private void late() {
        since = now();
        if (!over && window.held() > 0 && !isBusy()) {
            speak();
        }
        limit();
    }

    private void cancel() {
        Future<?> planned = deadline;
        deadline = null;
        if (planned != null) {
            planned.cancel(false);
        }
    }

    @Override
    public void open(OwnHeader header, @Nullable List<Element> features) {
        if (domain == null) {
            attributes = terms.attributes(place.sid(), header);
        }
        domain = header.from() == null ? "" : header.from();
        if (features != null) {
            say(StreamText.alone(StreamText.features(features)));
        }
    }

    @Override
    public void say(String xml) {
        ByteBufUtil.writeUtf8(room(), xml);
        reportUnsaid();
    }

    @Override
    public void send(Stanza stanza) {
        ByteBuf room = room();
        stanza.encodeAlone(room);
        reportUnsaid();
        if (room.readableBytes() > limits.maxWaiting()) {
            entrance.counters().count(Event.SLOW_PEER_DROPPED);
            abort();
        }
    }

    @Override
    public void watchBuffers(BufferWatch watch) {
        if (bufferWatch != null) {
            bufferWatch.heapOutput(0);
        }
        bufferWatch = watch;
        reportUnsaid();
    }

    private void reportUnsaid() {
        if (bufferWatch != null) {
            bufferWatch.heapOutput(unsaid == null || over ? 0 : unsaid.capacity());
        }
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
        inflow.untilTheEnd();
        ending = true;
        String host = error == null ? null : error.host();
        if (host != null) {
            attributes += " type='terminate' condition='see-other-uri'";
            say(BoshText.elsewhere(client.elsewhere("http", host, WebStreams.BOSH)));
        } else if (error != null) {
            attributes += " type='terminate' condition='" + BoshText.condition(error) + '\'';
            say(StreamText.alone(StreamText.error(error)));
        } else {
            attributes += " type='terminate'";
            onLoop(this::answerWaiting);
        }
    }

    @Override
    public void close() {
        onLoop(() -> {
            answerWaiting();
            abort();
        });
    }

    /** Ends the session and fails all held requests. */
    @Override
    public void abort() {
        if (over) {
            return;
        }
        over = true;
        unsaid = null;
        reportUnsaid();
        cancel();
        window.end(BoshText.end("item-not-found"));
        buffers.release();
        inflow.over();
        entrance.remove(stream);
        place.gone().run();
        onLoop(() -> {
            try {
                stream.disconnected();
            } finally {
                place.ticket().giveBack();
            }
        });
    }

    // State and flow control.

    @Override
    public EventLoop loop() {
        return loop;
    }

    @Override
    public InetSocketAddress peer() {
        return client.address();
    }

    @Override
    public Security security() {
        return client;
    }

    @Override
    public boolean writable() {
        return unsaid == null || unsaid.readableBytes() < limits.writeHighWater();
    }

    @Override
    public boolean heard() {
        return inflow.heard();
    }

    @Override
    public void reading(boolean on) {
        inflow.wanted(on);
        if (on && !inflow.isDraining()) {
            stream.later(this::goesOn);
        }
    }

    private void goesOn() {
        inflow.drain();
        answerWaiting();
    }

    @Override
    public void hold() {
        inflow.hold();
    }

    @Override
    public void goOn() {
        inflow.goOn();
        answerWaiting();
    }

    @Override
    public void priority(Priority priority) {
        buffers.priority(priority);
    }

    @Override
    public void authenticated() {
        buffers.priority(Priority.ANONYMOUS);
        known = true;
        place.ticket().authenticated();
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
                limit();
                moved.complete(null);
            });
        });
        return moved;
    }
}
