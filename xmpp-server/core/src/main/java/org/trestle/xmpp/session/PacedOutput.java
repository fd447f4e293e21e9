package org.trestle.xmpp.session;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Stanza;

/**
 * Sends a session the stanzas that the server derives from its state, such as the presence of its contacts, no faster than
 * the client confirms them. A source builds each stanza only when it can be sent, so a slow client costs no memory, and
 * skips what has become obsolete meanwhile. Confined to the session's event loop.
 */
public final class PacedOutput {
    /** The unconfirmed bytes at which the output pauses. The session then still has a small backlog. */
    private static final int WINDOW_BYTES = 48 * 1024;

    /** The same limit while the queues of many sessions are filling. */
    private static final int NARROW_WINDOW_BYTES = 4 * 1024;

    /** Produces stanzas on demand. */
    public interface Source {
        /** Passes the next few stanzas to {@link #send}. Returns false if the source has finished. */
        boolean sendNext();

        /** Sends what must precede a stanza of this sender that does not pass through the paced output. */
        default void sendBefore(FullJid sender) {}
    }

    private final ClientSession session;
    private final Deque<Source> sources = new ArrayDeque<>(1);
    private int unconfirmedBytes;

    /** The number of stanzas that the client must acknowledge to confirm {@link #unconfirmedBytes}. */
    private int awaitedCount;

    private boolean running;

    PacedOutput(ClientSession session) {
        this.session = session;
    }

    /** Returns whether a stanza may be sent at once, because no source is waiting and the client keeps up. */
    public boolean isReady() {
        return sources.isEmpty() && hasRoom();
    }

    private boolean hasRoom() {
        StreamManagementOperations management = session.management();
        if (!management.isEnabled()) {
            return session.stream().writable();
        }
        if (management.hasAcknowledged(awaitedCount)) {
            unconfirmedBytes = 0;
        }
        return unconfirmedBytes < NARROW_WINDOW_BYTES
                || (unconfirmedBytes < WINDOW_BYTES
                        && session.context().memory().isMostlyFree());
    }

    public void send(Stanza stanza) {
        boolean wasRunning = running;
        running = true;
        try {
            session.deliverWithoutRerouting(stanza);
        } finally {
            running = wasRunning;
        }
        awaitedCount = session.management().sent();
        charge(stanza.footprint());
    }

    /** Counts bytes that the client gets on another path because of a source. */
    public void charge(int bytes) {
        unconfirmedBytes += session.management().isEnabled() ? bytes : 0;
    }

    /** Runs a source after the earlier ones. */
    public void add(Source source) {
        sources.add(source);
        resume();
    }

    /** Returns the unfinished source of this class, or null. */
    public <T extends Source> @Nullable T pending(Class<T> type) {
        return sources.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElse(null);
    }

    /** Continues as far as the client has made room. */
    void resume() {
        if (running || sources.isEmpty()) {
            return;
        }
        running = true;
        try {
            while (!sources.isEmpty() && session.isOpen() && hasRoom()) {
                if (!sources.element().sendNext()) {
                    sources.remove();
                }
            }
        } finally {
            running = false;
        }
        if (!sources.isEmpty() && session.isOpen()) {
            session.wake();
            session.management().requestAckWhenWritten();
        }
    }

    boolean isWaiting() {
        return !sources.isEmpty();
    }

    /** Keeps a stanza from overtaking the paced stanzas of its sender. */
    void beforeDelivery(Stanza stanza) {
        if (!running && !sources.isEmpty() && stanza.from() instanceof FullJid sender) {
            sources.forEach(source -> source.sendBefore(sender));
        }
    }
}
