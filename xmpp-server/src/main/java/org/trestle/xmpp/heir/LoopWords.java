package org.trestle.xmpp.heir;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Heirs.Heir;
import org.trestle.cluster.api.NodeBus;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Copies;
import org.trestle.xmpp.stanza.StanzaBytes;

/**
 * Collects the replication records of one event loop into one frame per loop iteration. The standby acknowledges a
 * frame before clients receive the stanzas in it. Confined to that event loop.
 */
final class LoopWords {
    /** The first byte of a replication frame. */
    static final byte FRAME = 0x20;
    /** A batch above this size is sent without waiting for the end of the iteration. */
    private static final int MUCH = 32 << 10;

    private static final int LEAST = 1 << 10;

    private final EventLoop loop;
    private final NodeBus bus;
    private final Supplier<@Nullable Heir> heir;
    private final Runnable refused;
    private final Unconfirmed unconfirmed;
    private List<ClientSession> touched = new ArrayList<>();
    private @Nullable ByteBuf batch;
    private boolean planned;
    private boolean awaited;
    private long sentBytes;

    /** The initial capacity of the next batch, estimated from the previous one, because growing a buffer copies it. */
    private int expected = LEAST;

    /** @param refused called when a frame could not be sent, which leaves the standby's replicas incomplete */
    LoopWords(EventLoop loop, NodeBus bus, Unconfirmed unconfirmed, Supplier<@Nullable Heir> heir, Runnable refused) {
        this.loop = loop;
        this.bus = bus;
        this.unconfirmed = unconfirmed;
        this.heir = heir;
        this.refused = refused;
    }

    EventLoop loop() {
        return loop;
    }

    /** Returns the bytes of all frames so far, including the one that is being filled. */
    long sentBytes() {
        return sentBytes + (batch == null ? 0 : batch.readableBytes());
    }

    /** Starts a record for the session and returns the buffer to write it to. */
    ByteBuf about(ClientSession session) {
        if (batch != null && batch.readableBytes() > MUCH) {
            send();
        }
        ByteBuf out = batch();
        StanzaBytes.text(out, session.id());
        return out;
    }

    private ByteBuf batch() {
        ByteBuf out = batch;
        if (out == null) {
            out = frame(expected);
            batch = out;
        }
        plan();
        return out;
    }

    /** Schedules the session to write its pending records at the end of the iteration. */
    void touched(ClientSession session) {
        touched.add(session);
        plan();
    }

    private void plan() {
        if (!planned) {
            planned = true;
            loop.execute(this::flush);
        }
    }

    /** See {@link Copies#whenKnown}. */
    void whenKnown(Runnable task) {
        if (heir.get() == null) {
            unconfirmed.confirm(unconfirmed.count());
            task.run();
        } else {
            unconfirmed.add(task);
            awaited = true;
            batch();
        }
    }

    /** Runs {@code task} when all other nodes have acknowledged what this event loop has sent so far. */
    void whenHad(Runnable task) {
        flush();
        bus.onHad(task);
    }

    /**
     * Runs {@code task} when the standby has acknowledged what this event loop has sent so far. It never runs if the
     * standby is lost first.
     */
    void whenHeard(Runnable task) {
        flush();
        Heir to = heir.get();
        if (to != null && bus.sendUrgently(to.node(), frame(LEAST), task) == NodeBus.Verdict.UNREACHABLE) {
            refused.run();
        }
    }

    private static ByteBuf frame(int bytes) {
        return ByteBufAllocator.DEFAULT.buffer(bytes).writeByte(FRAME);
    }

    private void flush() {
        planned = true; // Records written during the flush join this batch and do not schedule another flush.
        List<ClientSession> now = touched;
        if (!now.isEmpty()) {
            touched = new ArrayList<>();
            now.forEach(ClientSession::report);
        }
        planned = false;
        send();
    }

    private void send() {
        ByteBuf out = batch;
        batch = null;
        Heir to = heir.get();
        if (out == null) {
            return;
        }
        sentBytes += out.readableBytes();
        if (to == null) {
            out.release();
            return;
        }
        expected = Math.min(MUCH, out.readableBytes()) + LEAST;
        long count = unconfirmed.count();
        boolean urgent = awaited;
        awaited = false;
        NodeBus.Verdict verdict = urgent
                ? bus.sendUrgently(to.node(), out, () -> unconfirmed.confirm(count))
                : bus.sendOrKeep(to.node(), out);
        if (verdict == NodeBus.Verdict.UNREACHABLE) {
            refused.run();
        }
    }

    /**
     * Discards the current batch and releases all waiting tasks, because the standby is gone or is about to get full
     * snapshots.
     */
    void forget() {
        ByteBuf old = batch;
        batch = null;
        if (old != null) {
            old.release();
        }
        unconfirmed.confirm(unconfirmed.count());
    }
}
