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
 * What one event loop has to tell the heir: one frame for each of its turns, which it confirms before clients get what it is about.
 * Confined to that loop.
 */
final class LoopWords {
    /** What frames of copies begin with. */
    static final byte FRAME = 0x20;
    /** More goes out at once. */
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

    /** The next turn brings about as much as the last: a buffer that grows is copied each time. */
    private int expected = LEAST;

    /** {@code refused}: the heir has not been told something, and does not know everything any more. */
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

    /** Where the next word about the session goes. */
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

    /** The session is asked for its counts at the end of the turn. */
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

    /** Runs {@code task} when all others have had what this loop has sent until now. */
    void whenHad(Runnable task) {
        flush();
        bus.onHad(task);
    }

    /** The same for the heir alone; never when that is lost first. */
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
        planned = true; // what is written now goes out with the rest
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

    /** The heir is gone, or is told everything anew: nothing waits for what it was told. */
    void forget() {
        ByteBuf old = batch;
        batch = null;
        if (old != null) {
            old.release();
        }
        unconfirmed.confirm(unconfirmed.count());
    }
}
