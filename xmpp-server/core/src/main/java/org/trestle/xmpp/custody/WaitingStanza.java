package org.trestle.xmpp.custody;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.QueueTicket;

/** A stanza in the queues of this node. It is <em>settled</em> when the last queue has released it. Thread-safe. */
final class WaitingStanza implements QueueTicket {
    /** Keeps track of a stanza until it is settled: first the {@link WaitingStanzas}, and then perhaps the {@link Custody}. */
    interface Keeper {
        void onSettled(WaitingStanza stanza);

        /** Called when a component has confirmed a stanza of which other nodes may have copies. */
        default void onSharedConfirmed() {}

        /** Runs {@code bounce} when nothing can deliver the stanza unnoticed. It may run on any thread. */
        default void whenRefusable(WaitingStanza stanza, Runnable bounce) {
            bounce.run();
        }
    }

    private final long number;
    private final long sinceNanos;
    private final Envelope envelope;
    private final @Nullable BufferedRecipient session;
    private final Runnable collectReceipts;
    private final Object lock = new Object();
    private Keeper keeper;
    private int holders = 1;
    private @Nullable CompletableFuture<Void> settled;

    /** The event loop that has queued the stanza first, or null for the copy of another node's stanza. */
    private final @Nullable EventExecutor firstLoop;

    private List<EventExecutor> otherLoops = List.of();
    private volatile boolean isOwed;
    private volatile boolean mayBeAcknowledged;
    private volatile boolean isShared;
    private volatile boolean isRefused;
    private volatile boolean isAbandoned;

    /**
     * Creates a stanza with one holder.
     *
     * @param number increases with each stanza of this node
     * @param session null if the recipient is a component
     * @param collectReceipts lets the queue release the stanza if its receipt has arrived; it runs on {@code loop}
     */
    WaitingStanza(
            long number,
            long sinceNanos,
            Envelope envelope,
            @Nullable BufferedRecipient session,
            @Nullable EventExecutor loop,
            Runnable collectReceipts,
            Keeper keeper) {
        this.number = number;
        this.sinceNanos = sinceNanos;
        this.envelope = envelope;
        this.session = session;
        this.firstLoop = loop;
        this.collectReceipts = collectReceipts;
        this.keeper = keeper;
    }

    long number() {
        return number;
    }

    long sinceNanos() {
        return sinceNanos;
    }

    Envelope envelope() {
        return envelope;
    }

    @Nullable
    BufferedRecipient session() {
        return session;
    }

    /**
     * Returns whether an earlier endpoint of this sender has left the stanza to a replay. A component's queue discards it, and may have
     * discarded its predecessors already.
     */
    boolean isLeftToReplayBy(Endpoint sender) {
        return session == null
                && envelope.source() instanceof Endpoint earlier
                && !earlier.equals(sender)
                && earlier.willResend();
    }

    /** Returns whether the stanza still waits. A queue notices its receipts only when it is asked. */
    boolean isWaiting() {
        if (firstLoop != null && firstLoop.inEventLoop()) {
            collectReceipts.run();
        }
        synchronized (lock) {
            return holders > 0;
        }
    }

    CompletionStage<Void> awaitSettled() {
        synchronized (lock) {
            if (settled == null) {
                settled = holders == 0 ? CompletableFuture.completedFuture(null) : new CompletableFuture<>();
            }
            return settled;
        }
    }

    /** Passes the stanza to the custody. Returns false if it is settled. */
    boolean owe(Keeper custody) {
        synchronized (lock) {
            if (holders > 0) {
                keeper = custody;
                isOwed = true;
            }
            return holders > 0;
        }
    }

    /** Records that a further queue, on any node, may get a copy. */
    void share() {
        isShared = true;
    }

    void abandon() {
        isAbandoned = true;
    }

    /** Records that an event loop queues a copy. Returns false if that loop has the stanza already. */
    boolean addLoop(EventExecutor loop) {
        synchronized (lock) {
            if (loop.equals(firstLoop) || otherLoops.contains(loop)) {
                return false;
            }
            otherLoops = new ArrayList<>(otherLoops);
            return otherLoops.add(loop);
        }
    }

    @Override
    public boolean hold() {
        synchronized (lock) {
            return holders > 0 && ++holders > 0;
        }
    }

    @Override
    public void release() {
        Keeper last;
        CompletableFuture<Void> awaited;
        synchronized (lock) {
            if (--holders > 0) {
                return;
            }
            last = keeper;
            awaited = settled;
        }
        last.onSettled(this);
        if (awaited != null) {
            awaited.complete(null);
        }
    }

    @Override
    public void confirm() {
        if (isShared && !isAbandoned) {
            abandon();
            keeper().onSharedConfirmed();
        }
        release();
    }

    @Override
    public void markRefused() {
        isRefused = true;
        keeper().whenRefusable(this, () -> {});
    }

    boolean isRefused() {
        return isRefused;
    }

    private Keeper keeper() {
        synchronized (lock) {
            return keeper;
        }
    }

    @Override
    public void refuse(StanzaError error, Executor loop, Consumer<StanzaError> bounce) {

        Executor executor = isOwed ? loop : Runnable::run;
        keeper().whenRefusable(
                        this,
                        () -> executor.execute(() -> {
                            bounce.accept(isShared ? error.withUnknownOutcome() : error);
                            release();
                        }));
    }

    @Override
    public boolean isOwed() {
        return isOwed;
    }

    void markAcknowledged() {
        mayBeAcknowledged = true;
    }

    @Override
    public boolean mayBeAcknowledged() {
        return mayBeAcknowledged;
    }

    @Override
    public boolean isAbandoned() {
        return isAbandoned;
    }
}
