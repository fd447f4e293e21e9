package org.trestle.xmpp.session;

import io.netty.buffer.ByteBuf;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.trestle.xmpp.stanza.StanzaBytes;

/**
 * Which stanzas of others a session has had, by the numbers that their sessions give them. When a node dies, what was under way
 * through it is sent again by whoever does not know that it had arrived; this tells it from what is new. Numbers are compared as
 * differences, because they begin again at zero.
 */
public final class Heard {
    /** Sessions that are remembered; the one that was silent for longest makes room. */
    private static final int MOST = 1_000;
    /** So many numbers before the last one are told apart. */
    private static final int WINDOW = Long.SIZE;

    /** The heap of one sender: its name, its window and the map's entry. */
    private static final int SENDER_BYTES = 144;

    private static final class Window {
        int last;
        /** The lowest bit is for the number before the last one. */
        long before;
    }

    private final Map<String, Window> bySender = new LinkedHashMap<>(4, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Window> eldest) {
            return size() > MOST;
        }
    };

    private final boolean olderIsNew;

    /** What is too old to be told apart counts as had. */
    Heard() {
        this(false);
    }

    /** {@code olderIsNew}: whether what is too old to be told apart counts as new. */
    public Heard(boolean olderIsNew) {
        this.olderIsNew = olderIsNew;
    }

    /** Whether this one is new; it is not the next time. */
    public boolean isNew(String sender, int number) {
        Window window = bySender.get(sender);
        if (window == null) {
            window = new Window();
            window.last = number;
            bySender.put(sender, window);
            return true;
        }
        int ahead = number - window.last;
        if (ahead > 0) {
            window.before = ahead > WINDOW ? 0 : (ahead == WINDOW ? 0 : window.before << ahead) | (1L << (ahead - 1));
            window.last = number;
            return true;
        }
        if (ahead == 0) {
            return false;
        }
        if (-ahead > WINDOW) {
            return olderIsNew;
        }
        long bit = 1L << (-ahead - 1);
        boolean isNew = (window.before & bit) == 0;
        window.before |= bit;
        return isNew;
    }

    /** Returns an estimate of the heap that the filter holds, in bytes. */
    public long footprint() {
        return (long) bySender.size() * SENDER_BYTES;
    }

    /** Forgets all but the most recent senders. */
    void trim(int senders) {
        Iterator<String> oldestFirst = bySender.keySet().iterator();
        while (bySender.size() > senders) {
            oldestFirst.next();
            oldestFirst.remove();
        }
    }

    void write(ByteBuf out) {
        StanzaBytes.number(out, bySender.size());
        bySender.forEach((sender, window) -> {
            StanzaBytes.text(out, sender);
            out.writeInt(window.last).writeLong(window.before);
        });
    }

    static Heard read(ByteBuf in) {
        Heard heard = new Heard();
        for (long count = StanzaBytes.number(in); count > 0; count--) {
            String sender = StanzaBytes.text(in);
            Window window = new Window();
            window.last = in.readInt();
            window.before = in.readLong();
            heard.bySender.put(sender, window);
        }
        return heard;
    }
}
