package org.trestle.xmpp.stream;

import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.xmpp.stanza.Reading;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaReader;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;
import org.trestle.xmpp.xml.Token;

/**
 * One stream, whatever carries it: its time limits, its stanzas both ways, and how it ends (RFC 6120 4.4, 4.9.1). How it begins
 * is the business of its {@link Protocol}. The last place where a mistake of ours is caught, so that it ends one stream and not
 * more.
 */
final class CarriedStream implements XmppStream {
    private static final Logger LOG = LoggerFactory.getLogger(CarriedStream.class);

    private enum Phase {
        NEGOTIATING,
        /** Bound or accepted, and the peer was told: stanzas go both ways. */
        OPEN,
        /** We have said the end of the stream, and still hand over what the peer had under way until its own. */
        PARTING,
        /** We have said the end of the stream and wait for the peer's. */
        CLOSING,
        CLOSED
    }

    private final Carrier carrier;
    private final StreamLimits limits;
    private final StreamCounters counters;
    private final StreamLoop tasks;
    private final Protocol protocol;
    private final EarlyStanzas early;

    private Phase phase = Phase.NEGOTIATING;
    private @Nullable StreamListener listener;
    private @Nullable BufferWatch buffers;
    private String id = StreamText.newId();
    private @Nullable Instant validUntil;
    private boolean byToken;
    private boolean headerSaid;
    private boolean abandoned;
    private volatile boolean endedByPeer;

    CarriedStream(
            Carrier carrier, StreamLimits limits, StreamCounters counters, Function<CarriedStream, Protocol> protocol) {
        this.carrier = carrier;
        this.limits = limits;
        this.counters = counters;
        this.tasks = new StreamLoop(carrier, this::failed);
        this.early = new EarlyStanzas(limits.maxWaiting());
        this.protocol = protocol.apply(this);
    }

    // What the carrier tells.

    /** The connection is there. */
    void connected() {
        tasks.deadline(limits.authentication(), this::timedOut);
    }

    /** The peer said this. */
    void take(Token token) {
        if (phase == Phase.CLOSED) {
            return; // The stream was dropped while more input was buffered.
        }
        if (phase == Phase.CLOSING || phase == Phase.PARTING) {
            afterwards(token);
        } else if (token instanceof Token.Child child) {
            if (isError(child)) {
                erredByPeer(child);
            } else {
                protocol.child(child);
            }
        } else if (token instanceof Token.Header header) {
            protocol.header(header.tag());
        } else if (token instanceof Token.Violation violation) {
            close(StreamError.of(Condition.valueOf(violation.rule().name()), violation.text()));
        } else {
            endedByPeer = true;
            end(null);
            carrier.close();
        }
    }

    /** Behind our end. */
    private void afterwards(Token token) {
        if (token instanceof Token.Close) {
            endedByPeer = phase == Phase.PARTING; // it has read all that came before our end
            carrier.close();
        } else if (phase == Phase.PARTING && token instanceof Token.Child child && !isError(child)) {
            protocol.child(child);
        }
    }

    private static boolean isError(Token.Child child) {
        return child.tag().is("error", Namespaces.STREAM);
    }

    /** The peer keeps up again. */
    void writableAgain() {
        StreamListener known = listener;
        if (!isOver() && known != null) {
            known.writable();
        }
    }

    /** The connection is gone. */
    void disconnected() {
        tasks.cancelDeadline();
        boolean broken = !isOver();
        boolean parted = phase == Phase.PARTING;
        phase = Phase.CLOSED;
        if (broken || parted) {
            over(broken);
        }
    }

    /** Behind whatever waits for the loop. */
    void later(Runnable task) {
        tasks.later(task);
    }

    /** A mistake of ours. */
    void failed(Throwable cause) {
        counters.count(Event.INTERNAL_ERROR);
        LOG.error("a stream ends because of a mistake of ours: peer={}", peer(), cause);
        close(StreamError.of(Condition.INTERNAL_SERVER_ERROR));
    }

    // What the protocol does.

    boolean isOpen() {
        return phase == Phase.OPEN;
    }

    boolean isOver() {
        return phase == Phase.PARTING || phase == Phase.CLOSING || phase == Phase.CLOSED;
    }

    Security security() {
        return carrier.security();
    }

    /** Its token counts only when the client has logged in with it. */
    @Override
    public WebQuery query() {
        WebQuery said = carrier.security() instanceof WebClient client ? client.query() : WebQuery.NONE;
        return byToken ? said : said.withoutToken();
    }

    void count(Event event) {
        counters.count(event);
    }

    /** Says our header, and the features that follow it; null when this kind of stream has none. */
    void begin(OwnHeader header, @Nullable List<Element> features) {
        headerSaid = true;
        carrier.open(header, features);
    }

    /** An element that declares its own namespace. */
    void say(String xml) {
        if (!isOver()) {
            carrier.say(xml);
        }
    }

    /** Sends an answer of this layer, if there is one, even before the stream is open. */
    void answer(@Nullable Stanza stanza) {
        if (stanza != null) {
            write(stanza);
        }
    }

    /** The peer is to open the stream anew. */
    void restart() {
        carrier.restart();
        id = StreamText.newId();
        headerSaid = false;
    }

    void authenticated(@Nullable Instant until) {
        authenticated(until, false);
    }

    /** The peer is known; the time limit goes on until the stream is open. {@code until}: see {@link #validUntil}. */
    void authenticated(@Nullable Instant until, boolean token) {
        validUntil = until;
        byToken = token;
        counters.count(Event.AUTHENTICATED);
        carrier.authenticated();
    }

    void largestStanza(int bytes) {
        carrier.largestStanza(bytes);
    }

    /** Takes nothing more until the stage is complete, then hands its result over on the loop, and goes on. */
    <T> void await(CompletionStage<T> stage, BiConsumer<@Nullable T, @Nullable Throwable> then) {
        carrier.hold();
        protocol.awaits(stage);
        stage.whenComplete((value, error) -> tasks.run(() -> {
            then.accept(value, error);
            carrier.goOn();
        }));
    }

    /**
     * The layer above has taken the stream.
     *
     * @param answer says so to the peer; what has waited follows it
     * @return false when the stream is over already, which the listener is told
     */
    boolean open(StreamListener above, Runnable answer) {
        if (isOver()) {
            if (!abandoned) {
                above.broken();
            }
            return false;
        }
        listener = above;
        carrier.priority(above.priority());
        phase = Phase.OPEN;
        tasks.cancelDeadline();
        answer.run();
        boolean slowed = !early.areFew();
        for (Stanza stanza = early.next(); stanza != null; stanza = early.next()) {
            write(stanza);
        }
        if (slowed && writable()) {
            above.writable();
        }
        return true;
    }

    /** Reads an element that must be a stanza; null when it is not, and has been answered. */
    @Nullable
    Stanza read(StanzaReader reader, Token.Child child) {
        Reading reading = reader.read(child);
        if (reading instanceof Reading.Valid valid) {
            counters.count(Event.STANZA_RECEIVED);
            return valid.stanza();
        }
        if (reading instanceof Reading.Refused refused) {
            counters.count(Event.STANZA_REFUSED);
            StreamListener known = listener;
            if (known != null) {
                known.answered(refused.reply());
            } else {
                answer(refused.reply());
            }
        } else if (reading instanceof Reading.BadSender) {
            close(StreamError.of(Condition.INVALID_FROM, "the attribute 'from' is not a Jid"));
        } else {
            close(StreamError.of(
                    Condition.UNSUPPORTED_STANZA_TYPE, "only message, presence and iq are understood here"));
        }
        return null;
    }

    /** Who has taken the stream; null once it is over. */
    @Nullable
    StreamListener listener() {
        return listener;
    }

    // What the layer above does.

    @Override
    public String id() {
        return id;
    }

    @Override
    public EventLoop loop() {
        return carrier.loop();
    }

    @Override
    public InetSocketAddress peer() {
        return carrier.peer();
    }

    @Override
    public int port() {
        return carrier.port();
    }

    @Override
    public boolean secured() {
        return carrier.security().isSecured();
    }

    @Override
    public @Nullable Instant validUntil() {
        return validUntil;
    }

    @Override
    public boolean endedByPeer() {
        return endedByPeer;
    }

    @Override
    public boolean send(Stanza stanza) {
        if (phase != Phase.NEGOTIATING) {
            return write(stanza);
        }
        if (!early.add(stanza)) {
            early.clear();
            close(StreamError.of(Condition.RESOURCE_CONSTRAINT, "too much waits for this stream already"));
            return false;
        }
        return true;
    }

    @Override
    public void watch(WriteWatch watch) {
        carrier.watch(watch);
    }

    @Override
    public void watchBuffers(BufferWatch watch) {
        if (phase != Phase.CLOSED) {
            buffers = watch;
            early.watch(watch);
            carrier.watchBuffers(watch);
        }
    }

    /** A stream that has ended normally waits for its peer to read. Under memory pressure it does not. */
    private void discardIfScarce() {
        if (buffers != null && buffers.mustDiscard()) {
            carrier.discard();
        }
    }

    private boolean write(Stanza stanza) {
        if (isOver()) {
            return false;
        }
        counters.count(Event.STANZA_SENT);
        carrier.send(stanza);
        return true;
    }

    /** While stanzas wait for the answer their senders are slowed down: it can take as long as a node takes to be lost. */
    @Override
    public boolean writable() {
        return phase == Phase.OPEN ? carrier.writable() : phase == Phase.NEGOTIATING && early.areFew();
    }

    @Override
    public void reading(boolean on) {
        carrier.reading(on);
    }

    @Override
    public boolean heard() {
        return carrier.heard();
    }

    @Override
    public void keepAlive() {
        if (!isOver()) {
            carrier.keepAlive();
        }
    }

    @Override
    public void flush() {
        if (phase == Phase.OPEN) {
            carrier.flush();
        }
    }

    @Override
    public void request() {
        say(Acknowledgements.REQUEST);
    }

    @Override
    public CompletionStage<Void> moveTo(EventLoop target) {
        if (loop() == target) {
            return CompletableFuture.completedFuture(null);
        }
        tasks.cancelDeadline();
        return carrier.moveTo(target).thenRun(() -> {
            if (!isOver()) {
                connected();
            }
        });
    }

    @Override
    public void close(@Nullable StreamError error) {
        if (isOver()) {
            return;
        }
        if (error != null) {
            counters.count(Event.STREAM_ERROR);
            LOG.debug("stream error sent: peer={} error={}", peer(), error);
        }
        end(error);
    }

    /** Ends the stream because this node is fenced or stopping. See {@link Protocol#mayResume}. */
    void shutDown(StreamError error) {
        if (!isOver() && protocol.mayResume()) {
            carrier.abort();
        } else {
            close(error);
        }
    }

    @Override
    public void part(StreamError error) {
        if (phase != Phase.OPEN) {
            close(error);
            return;
        }
        lastWord();
        phase = Phase.PARTING;
        tasks.deadline(limits.closing(), carrier::abort);
        carrier.end(error);
    }

    /** What was taken of the peer, so that it does not send that again on its next stream (XEP-0198 4). */
    private void lastWord() {
        StreamListener known = listener;
        StreamManagement management = known == null ? null : known.management();
        if (phase == Phase.OPEN && management != null && management.isEnabled()) {
            management.ending();
            if (!endedByPeer) {
                say(Acknowledgements.taken(management.handled()));
            }
        }
    }

    @Override
    public void abandon(StreamError error) {
        abandoned = true;
        listener = null;
        close(error);
    }

    @Override
    public void drop() {
        abandoned = true;
        listener = null;
        if (!isOver()) {
            phase = Phase.CLOSED;
            tasks.cancelDeadline();
            early.clear();
            protocol.over();
        }
        carrier.abort();
        discardIfScarce();
    }

    // How it ends.

    private void end(@Nullable StreamError error) {
        lastWord();
        phase = Phase.CLOSING;
        tasks.deadline(limits.closing(), carrier::abort);
        tasks.later(() -> over(false));
        if (!headerSaid) {
            begin(protocol.ownHeader(), null);
        }
        early.clear();
        carrier.end(error);
        discardIfScarce();
    }

    /** Its error ends the stream for both sides (RFC 6120 4.9.1.1): it is not answered with one of ours. */
    private void erredByPeer(Token.Child child) {
        LOG.debug("stream error received: peer={} error={}", peer(), child.element());
        close(null);
    }

    private void timedOut() {
        counters.count(Event.TIMED_OUT);
        close(StreamError.of(
                Condition.CONNECTION_TIMEOUT,
                "not authenticated within " + limits.authentication().toSeconds() + " seconds"));
    }

    /** {@code broken}: the connection is gone and nobody has ended the stream. */
    private void over(boolean broken) {
        early.clear();
        protocol.over();
        StreamListener known = listener;
        listener = null;
        if (known == null) {
            return;
        }
        if (broken) {
            known.broken();
        } else {
            known.closed();
        }
    }
}
