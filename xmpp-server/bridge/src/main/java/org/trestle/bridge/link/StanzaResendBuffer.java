package org.trestle.bridge.link;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps sent stanzas until a node acknowledges them ({@code urn:trestle:sequence:0}), and resends them with their original
 * sequence numbers when the bridge changes its connection.
 */
final class StanzaResendBuffer {
    static final int MAX_UNACKNOWLEDGED_BYTES = 8 << 20;

    private static final String ID_PREFIX = "sequence-";

    private final String name = UUID.randomUUID().toString();
    private final Deque<byte[]> unacknowledged = new ArrayDeque<>();
    private @Nullable Consumer<byte[]> connection;
    private long bytes;
    private long acknowledged;

    /**
     * The stanza count that the pending acknowledgement request asks the node to confirm, or -1 if no request is
     * pending.
     */
    private long requested = -1;

    /**
     * Returns an IQ request for testing that a standby connection is alive. Any node answers it, and it does not affect
     * the stanza sequence numbers.
     */
    static byte[] probe() {
        return request("probe", "probe", 0);
    }

    private static byte[] request(String id, String name, long count) {
        return ("<iq type='set' id='" + id + "'><sequence xmlns='urn:trestle:sequence:0' name='" + name + "' count='"
                        + count + "'/></iq>")
                .getBytes(StandardCharsets.UTF_8);
    }

    long bytes() {
        return bytes;
    }

    /** Sends a stanza, or queues it while there is no connection. Returns false if the queue is full. */
    boolean send(byte[] stanza) {
        if (bytes + stanza.length > MAX_UNACKNOWLEDGED_BYTES) {
            return false;
        }
        unacknowledged.add(stanza);
        bytes += stanza.length;
        if (connection != null) {
            connection.accept(stanza);
            requestIfNeeded();
        }
        return true;
    }

    /**
     * Switches to the connection {@code next} and resends all unacknowledged stanzas on it. If {@code next} is null,
     * stanzas are only queued from now on.
     */
    void switchTo(@Nullable Consumer<byte[]> next) {
        connection = next;
        if (next != null) {
            request(acknowledged);
            unacknowledged.forEach(next);
        }
    }

    /**
     * Handles an IQ response, and returns whether it answers the pending acknowledgement request. On success, the
     * acknowledged stanzas are removed from the queue.
     */
    boolean answered(String id, boolean success) {
        if (requested < 0 || !id.equals(ID_PREFIX + requested)) {
            return false;
        }
        for (; success && acknowledged < requested; acknowledged++) {
            bytes -= unacknowledged.remove().length;
        }
        requested = -1;
        if (success) {
            requestIfNeeded();
        }
        return true;
    }

    private void requestIfNeeded() {
        if (requested < 0 && !unacknowledged.isEmpty()) {
            request(acknowledged + unacknowledged.size());
        }
    }

    private void request(long count) {
        if (connection != null) {
            requested = count;
            connection.accept(request(ID_PREFIX + count, name, count));
        }
    }
}
