package org.trestle.deploy.bridge;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a bridge has sent, until a node says that it is safe: when the connection is lost before, it goes out again over the next one, with
 * the numbers that it had ({@code urn:trestle:sequence:0}). Any thread.
 */
final class Outbox {
    private static final String ID = "sequence-";
    private static final int MOST = 10_000;

    /** One connection; equal to no later one. */
    interface Connection {
        boolean write(String text);
    }

    private final String name = UUID.randomUUID().toString();
    private final Supplier<@Nullable Connection> present;
    private final ReentrantLock lock = new ReentrantLock();
    private final Deque<String> unconfirmed = new ArrayDeque<>();
    private @Nullable Connection used;
    private long confirmed;
    private long again;
    private boolean asked;

    /** {@code present}: the connection over which the bridge speaks, or null. */
    Outbox(Supplier<@Nullable Connection> present) {
        this.present = present;
    }

    /** False when too much is unconfirmed: it is not sent. */
    boolean send(String stanza) {
        lock.lock();
        try {
            if (unconfirmed.size() == MOST) {
                return false;
            }
            follow();
            unconfirmed.add(stanza);
            write(stanza);
            askForTheRest();
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Goes on with the present connection, if that is another one. */
    void follow() {
        lock.lock();
        try {
            Connection now = present.get();
            if (now != null && !now.equals(used)) {
                used = now;
                ask(confirmed);
                unconfirmed.forEach(this::write);
                again += unconfirmed.size();
            }
        } finally {
            lock.unlock();
        }
    }

    /** The server has answered the request with this id. */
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
            asked = false;
            askForTheRest();
        } finally {
            lock.unlock();
        }
    }

    private void askForTheRest() {
        if (!asked && !unconfirmed.isEmpty()) {
            ask(confirmed + unconfirmed.size());
        }
    }

    private void ask(long count) {
        asked = true;
        write("<iq type='set' id='" + ID + count + "'><sequence xmlns='urn:trestle:sequence:0' name='" + name
                + "' count='" + count + "'/></iq>");
    }

    private void write(String text) {
        if (used != null) {
            used.write(text);
        }
    }

    /** How many were sent again. */
    long again() {
        lock.lock();
        try {
            return again;
        } finally {
            lock.unlock();
        }
    }
}
