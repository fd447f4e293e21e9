package org.trestle.xmpp.session;

import io.netty.channel.EventLoop;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamListener;
import org.trestle.xmpp.stream.XmppStream;

/**
 * A session of a client, or a connection of a component, as the rest of the server sees it: stanzas are delivered to it, and it
 * is a source of stanzas that can be stopped. It lives on one event loop; only what says so may be called from elsewhere.
 *
 * <p>While its peer does not read, everybody who sends to it is stopped, once ({@link Congestion}), and for a short time only
 * ({@link Backpressure}); what still comes is written, up to {@link SessionLimits#excess}.
 */
public abstract class Endpoint implements Source, StreamListener {

    /** What became of a stanza that was handed to an endpoint. */
    public enum Delivery {
        /** Given to the stream. */
        TAKEN,
        /** The stream does not take more. */
        FULL,
        /** The sender may not add to the queue at the moment. The stream continues, even if the sender cannot be told. */
        REFUSED,
        /** The stream is gone: the stanza was not written. */
        CLOSED
    }

    /** What {@link #audience} of a component begins with; no session has it in its identity. */
    public static final String COMPONENT_AUDIENCE = "@";

    private static final StreamError OUT_OF_MEMORY = StreamError.of(
            StreamError.Condition.RESOURCE_CONSTRAINT,
            "the server is short of memory, and too much is queued for this session; connect again");

    private final String id;
    private final Priority priority;
    private final EventLoop loop;
    private final SessionContext context;
    private final long since;
    private final Congestion congestion;
    private final Backpressure backpressure;
    private final KeepAlive keepAlive;
    private final EndpointMemory memory;
    private final QueueAdmission admission;
    private final Outbox outbox;
    private final PendingRequests pending;
    private volatile XmppStream stream;

    private volatile boolean closed;
    private volatile boolean parting;

    protected Endpoint(String id, Priority priority, XmppStream stream, SessionContext context) {
        this.id = id;
        this.priority = priority;
        this.loop = stream.loop();
        this.context = context;
        this.since = context.timers().now().toEpochMilli();
        this.congestion = new Congestion(this, context);
        this.backpressure = new Backpressure(this, context);
        this.memory = new EndpointMemory(this, loop, context.memory());
        this.admission = new QueueAdmission(this, memory, congestion, context);
        this.outbox = new Outbox(this, admission, congestion, context);
        this.pending = new PendingRequests(this, context.memory().routing());
        this.keepAlive = new KeepAlive(context.limits(), context.nanos());
        this.stream = stream;
    }

    // Who it is. Any thread.

    /** The identity of the session or connection in the directory: unique in the cluster. */
    public final String id() {
        return id;
    }

    /** The address that stanzas from this endpoint have, or, for a component, that of its domain. */
    public abstract Jid address();

    /** Returns the priority that {@link PeerPriorities} gave this endpoint when it was created on this node. */
    @Override
    public final Priority priority() {
        return priority;
    }

    /** By what name the presence that this endpoint has is remembered: its own, unless another can take its place. */
    public String audience() {
        return id;
    }

    /** When it began, by the wall clock. */
    public final Instant since() {
        return Instant.ofEpochMilli(since);
    }

    /** The stream of this endpoint; another one when a session is resumed. */
    public final XmppStream stream() {
        return stream;
    }

    protected final SessionContext context() {
        return context;
    }

    public final EventLoop loop() {
        return loop;
    }

    /** Runs at once on the loop, else hops to it; on a loop that has stopped there is nothing left to do. */
    public final void onLoop(Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
        } else {
            afterwards(task);
        }
    }

    /** Runs on the loop behind everything that waits for it already, also when this thread is the loop. */
    public final void afterwards(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException stopped) {
            context.meters().lateTask();
        }
    }

    /** Whether another node can go on with it. */
    public boolean isResumable() {
        return false;
    }

    /** By what number it knows the stanza that it is sending, so that this is not taken twice; 0 when it has none. On the loop. */
    public int number() {
        return 0;
    }

    /** The name of the sequence that its {@linkplain #number numbers} belong to. On the loop. */
    public String sequence() {
        return id;
    }

    /** Whether it has not had this stanza, by the number that its sender's session gives it. On the loop. */
    public boolean isNew(String sender, int number) {
        return true;
    }

    /** What it is sending is taken over only when {@code written} is complete, or has failed, which it is told. On the loop. */
    public void until(CompletionStage<?> written) {}

    /**
     * Commits a change on behalf of the peer. Features use this instead of {@link Tables#commit}, also for retries, so that the change
     * cannot overtake what the peer sends after a failover. Thread-safe.
     */
    public CompletionStage<Tables.Outcome> commit(Tables tables, Change change) {
        return tables.commit(change);
    }

    /**
     * Whether the peer sends its unfinished stanzas again after it resumes. Such a stanza is neither completed nor answered with an
     * error here. Thread-safe.
     */
    public boolean willResend() {
        return false;
    }

    // What it is sent.

    /**
     * Makes room for a stanza that is about to be handed to the loop; false when there is none. {@link #unreserve} gives it back.
     * Any thread.
     */
    public final boolean reserve(Stanza stanza, Priority sender) {
        return congestion.reserve(stanza, sender);
    }

    /** Returns whether a local sender should pause until its stanza has reached this endpoint's loop. Thread-safe. */
    public final boolean isBacklogged() {
        return congestion.isBacklogged();
    }

    /** A stanza for which there was room has arrived on the loop, or never will. Any thread. */
    public final void unreserve(Stanza stanza) {
        congestion.unreserve(stanza);
    }

    /**
     * Writes a stanza, and pauses {@code source} if the peer falls behind. The server's own stanzas, which have no source, are never
     * omitted: the stream ends when there is no room for one.
     */
    public final Delivery deliver(Stanza stanza, @Nullable Source source) {
        return deliver(stanza, source, false);
    }

    /** Like {@link #deliver(Stanza, Source)}; {@code copy}: others get it too. */
    public final Delivery deliver(Stanza stanza, @Nullable Source source, boolean copy) {
        return deliver(stanza, source, copy, source == null ? null : source.priority());
    }

    /**
     * Like {@link #deliver(Stanza, Source, boolean)}, for a stanza whose sender may be known without a source.
     *
     * @param sender null for the server's own stanzas
     */
    public final Delivery deliver(Stanza stanza, @Nullable Source source, boolean copy, @Nullable Priority sender) {
        return outbox.deliver(stanza, source, copy, sender);
    }

    /**
     * Returns whether a stanza without room is refused. Otherwise the recipient's stream ends, so that it does not mistake what it has
     * received for everything. An anonymous sender is always refused, because it must not be able to end another session.
     */
    public static boolean isRefusable(Stanza stanza, Priority sender) {
        return sender == Priority.ANONYMOUS || stanza instanceof Message || (stanza instanceof Iq iq && iq.isRequest());
    }

    /** Delivers what the log says to all; it stands at this place of it. */
    public void tell(Stanza stanza, long entry, int place) {
        deliver(stanza, null, true);
    }

    /**
     * Like {@link #tell(Stanza, long, int)}, for a stanza that an occupant has caused. It is omitted if that occupant is anonymous and
     * would otherwise use up the queue of an account.
     *
     * @param author the real address of the occupant, or null if the stanza must be delivered
     */
    public final void tell(Stanza stanza, long entry, int place, @Nullable Jid author) {
        if (author == null || !outbox.omits(stanza, author)) {
            tell(stanza, entry, place);
        }
    }

    /** Gives a stanza to the stream; false when the stream is over. */
    protected boolean write(Stanza stanza, @Nullable Source source, boolean copy) {
        return stream.send(stanza);
    }

    /** The stanza that came with this source is not delivered, and nobody has to care for it any more. On the loop. */
    public void skipped(Source source) {}

    /** Whether the peer takes more. */
    protected boolean keepsUp() {
        return stream.writable();
    }

    /** Somebody asks for the presence of this endpoint; a component answers itself. */
    public Delivery probed(Presence probe, @Nullable Source source) {
        return deliver(probe, source);
    }

    /** Makes stanzas wait in front of the stream, or no more when null; what has waited is sent. */
    public final void queue(@Nullable CsiQueue other) {
        outbox.queue(other);
    }

    /** Whether stanzas may wait in front of the stream. */
    public final boolean hasQueue() {
        return outbox.hasQueue();
    }

    @Override
    public final void writable() {
        if (congestion.isSlow() && keepsUp()) {
            congestion.end();
        }
    }

    // Memory accounting.

    /** Returns the account of this endpoint's memory. */
    protected final EndpointMemory memory() {
        return memory;
    }

    final QueueAdmission admission() {
        return admission;
    }

    /** Returns the heap that the endpoint holds besides its queues, in bytes. On the loop. */
    protected abstract long stateBytes();

    /** Charges the current {@link #stateBytes}. Growth that needs no immediate charge is picked up by the next tick. */
    final void stateChanged() {
        memory.state(closed ? 0 : stateBytes() + outbox.queuedBytes());
    }

    /** Starts to charge the buffers of the current stream. On the loop. */
    final void watchStream() {
        stream.watchBuffers(memory.newStream());
    }

    /** Ends the endpoint to free heap. On the loop. */
    final void shed() {
        if (!closed) {
            context.meters().shed();
            end(OUT_OF_MEMORY);
        }
    }

    /** Closes the connection to free its output. A resumable session survives this. On the loop. */
    final void shedConnection() {
        if (closed || parting) {
            shed();
        } else if (isConnected()) {
            context.meters().shed();
            giveUp(OUT_OF_MEMORY);
        } else {
            stream.drop();
        }
        memory.newStream(); // The endpoint no longer answers for whatever the closed stream still holds.
    }

    // What it sends: subclasses take the stanzas.

    /** Charges a request of the peer until {@code done} completes, and stops reading while too many are pending. On the loop. */
    public final void pending(Stanza request, CompletionStage<?> done) {
        pending.add(request, done);
    }

    final void updateReading() {
        if (!closed) {
            reading(!backpressure.isStopped());
        }
    }

    @Override
    public void answered(@Nullable Stanza reply) {
        if (reply != null) {
            deliver(reply, null);
        }
    }

    @Override
    public final void hold(Object holder) {
        onLoop(() -> {
            if (!closed) {
                backpressure.hold(holder);
            }
        });
    }

    @Override
    public final void release(Object holder) {
        onLoop(() -> {
            if (!closed) {
                backpressure.release(holder);
            }
        });
    }

    /** Stops reading from the peer, or goes on. */
    final void reading(boolean on) {
        keepAlive.listening(context.nanos());
        stream.reading(on && !pending.isFull());
    }

    /** When something came from the peer last, in the nanoseconds of {@link SessionContext#nanos}. */
    final long lastHeard() {
        return keepAlive.lastHeard();
    }

    /** Whether something came from the peer after this moment, which is known about a second later. */
    final boolean hasSpokenSince(long moment) {
        return keepAlive.hasSpokenSince(moment);
    }

    // How it is looked after.

    /** Called about once a second: closes a peer that does not read, or does not answer. */
    public final void tick() {
        if (closed || parting) {
            return;
        }
        long now = context.nanos();
        if (stream.heard()) {
            keepAlive.heard(now);
        }
        memory.tick();
        admission.expireShares();
        second();
        stateChanged();
        if (closed || !isConnected()) {
            return;
        }
        StreamError unread = congestion.overdue(now);
        if (unread != null) {
            giveUp(unread);
            return;
        }
        congestion.relax();
        // A holder on another node whose word to go on was lost must not count for ever.
        backpressure.forgetBefore(
                now - context.limits().slowReader().multipliedBy(2).toNanos());
        if (!backpressure.isStopped() && !pending.isFull() && !congestion.isSlow()) {
            lookAfter(keepAlive.due(now));
        }
    }

    private void lookAfter(KeepAlive.Due due) {
        switch (due) {
            case GIVE_UP -> {
                context.meters().deadClosed();
                giveUp(keepAlive.unanswered());
            }
            case ASK -> ask();
            case KEEP_ALIVE -> stream.keepAlive();
            case NOTHING -> {}
        }
    }

    /** Called about once a second, whether there is a stream or not. */
    protected void second() {}

    /** Returns whether the endpoint has a stream. Thread-safe. */
    protected boolean isConnected() {
        return true;
    }

    /** Asks the peer whether it lives. */
    protected abstract void ask();

    /** The peer does not answer. */
    protected void giveUp(StreamError error) {
        end(error);
    }

    /** The stream is gone and the endpoint is not: nobody is stopped for its sake, and nothing stops it. */
    final void disconnected() {
        congestion.end();
        backpressure.clear();
    }

    /** The endpoint goes on with another stream of this loop. */
    final void reconnected(XmppStream other) {
        stream = other;
        keepAlive.reconnected(context.nanos());
        watchStream();
        if (pending.isFull()) {
            updateReading();
        }
    }

    // How it ends.

    public final boolean isClosed() {
        return closed;
    }

    /** More is to be sent than fits, and of a kind that its sender would miss no word about: the stream ends. Any thread. */
    public final void overrun() {
        onLoop(() -> {
            if (!closed) {
                context.meters().overrun();
                end(StreamError.of(
                        StreamError.Condition.RESOURCE_CONSTRAINT, "more waits for this stream than it reads"));
            }
        });
    }

    /** Ends the stream with an error. From now on it takes no stanzas. Any thread. */
    public final void close(@Nullable StreamError error) {
        onLoop(() -> end(error));
    }

    /** Whether its stream has ended from our side, and only what the peer had under way is taken. Any thread. */
    public final boolean isParting() {
        return parting;
    }

    /** Ends the stream in order: it is sent nothing more, and what its peer had under way is taken. On the loop. */
    protected final void part(StreamError error) {
        if (!closed && !parting) {
            parting = true;
            disconnected();
            stream.part(error);
        }
    }

    protected final void end(@Nullable StreamError error) {
        if (!closed) {
            closed();
            stream.close(error);
        }
    }

    /** The stream has gone. */
    @Override
    public final void closed() {
        if (!closed) {
            closed = true;
            congestion.letGo();
            backpressure.clear();
            outbox.queue(null);
            stateChanged();
            gone();
        }
    }

    /** Called once, when the stream has gone or is about to. */
    protected abstract void gone();
}
