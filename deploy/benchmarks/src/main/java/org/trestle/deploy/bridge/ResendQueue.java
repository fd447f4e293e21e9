package org.trestle.deploy.bridge;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the stanzas that a bridge has sent until a node acknowledges them. If the connection is lost first, they are
 * resent on the next connection with their original sequence numbers ({@code urn:trestle:sequence:0}). Thread-safe.
 */
final class ResendQueue {
    private static final String ID = "sequence-";
    private static final int MAX_UNACKNOWLEDGED = 10_000;

    /**
     * One established connection to a node. Each reconnection creates a new object, which is not equal to the previous
     * one.
     */
    interface Connection {
        boolean write(String text);
    }

    private final String name = UUID.randomUUID().toString();
    private final Supplier<@Nullable Connection> currentConnection;
    private final ReentrantLock lock = new ReentrantLock();
    private final Deque<String> unconfirmed = new ArrayDeque<>();
    private @Nullable Connection used;
    private long confirmed;
    private long resentCount;
    private boolean ackRequested;

    /** @param currentConnection supplies the connection through which the bridge currently sends, or null */
    ResendQueue(Supplier<@Nullable Connection> currentConnection) {
        this.currentConnection = currentConnection;
    }

    /** Sends a stanza. Returns false without sending it if too many stanzas are unacknowledged. */
    boolean send(String stanza) {
        lock.lock();
        try {
            if (unconfirmed.size() == MAX_UNACKNOWLEDGED) {
                return false;
            }
            switchConnection();
            unconfirmed.add(stanza);
            write(stanza);
            requestAckIfNeeded();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Switches to the current connection if it has changed, and resends the unacknowledged stanzas. */
    void switchConnection() {
        lock.lock();
        try {
            Connection now = currentConnection.get();
            if (now != null && !now.equals(used)) {
                used = now;
                requestAck(confirmed);
                unconfirmed.forEach(this::write);
                resentCount += unconfirmed.size();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Handles the server's answer to the acknowledgement request with this ID. */
    void answered(String id) {
        if (!id.matches(ID + "[0-9]{1,18}")) {
            return;
        }
        lock.lock();
        try {
            for (long count = Long.parseLong(id.substring(ID.length()));
                    confirmed < count && unconfirmed.poll() != null; ) {
                confirmed++;
            }
            ackRequested = false;
            requestAckIfNeeded();
        } finally {
            lock.unlock();
        }
    }

    private void requestAckIfNeeded() {
        if (!ackRequested && !unconfirmed.isEmpty()) {
            requestAck(confirmed + unconfirmed.size());
        }
    }

    private void requestAck(long count) {
        ackRequested = true;
        write("<iq type='set' id='" + ID + count + "'><sequence xmlns='urn:trestle:sequence:0' name='" + name
                + "' count='" + count + "'/></iq>");
    }

    private void write(String text) {
        if (used != null) {
            used.write(text);
        }
    }

    /** Returns the number of resent stanzas. */
    long resentCount() {
        lock.lock();
        try {
            return resentCount;
        } finally {
            lock.unlock();
        }
    }
}
