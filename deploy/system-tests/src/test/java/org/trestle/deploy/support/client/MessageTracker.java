package org.trestle.deploy.support.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.NodeProcess;

/** Tracks every chat message of a soak run and its outcome. */
public final class MessageTracker {
    /** A message that is older than this when a node is killed counts as lost before the kill. */
    private static final Duration FRESH = Duration.ofSeconds(30);

    /** One message. Its sender and its recipient record the outcome here. */
    public static final class TrackedMessage {
        final String id;
        final String from;
        final String to;
        /** The nodes of the sender and the recipient when the message was sent, or null if unknown. */
        private final @Nullable NodeProcess sender;

        private final @Nullable NodeProcess receiver;
        private final long written = System.nanoTime();

        private volatile boolean acknowledged;
        private volatile int delivered;
        private volatile boolean returned;
        /** Whether a node that may have held the message was killed before it was delivered or returned. */
        private volatile boolean killed;

        private TrackedMessage(
                String id, String from, String to, @Nullable NodeProcess sender, @Nullable NodeProcess receiver) {
            this.id = id;
            this.from = from;
            this.to = to;
            this.sender = sender;
            this.receiver = receiver;
        }

        /** Returns whether the server acknowledged the message (XEP-0198) but neither delivered nor returned it. */
        private boolean missing() {
            return acknowledged && delivered == 0 && !returned;
        }

        /** Returns whether a loss cannot be explained by a killed node that held the message only in memory. */
        public boolean isAvoidable() {
            return !killed;
        }

        @Override
        public String toString() {
            return "%s from %s (%s) to %s (%s) written %d s ago%s"
                    .formatted(
                            id,
                            from,
                            sender,
                            to,
                            receiver,
                            Duration.ofNanos(System.nanoTime() - written).toSeconds(),
                            killed ? ", with a killed node" : "");
        }
    }

    /** @param duplicates the number of duplicates */
    public record Count(
            long written, long acknowledged, long delivered, long returned, long duplicates, long missing) {}

    /** A placeholder for a stanza other than a message, in queues that count stanzas. */
    static final TrackedMessage NONE = new TrackedMessage("", "", "", null, null);

    private final Map<String, TrackedMessage> all = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicLong longest = new AtomicLong();
    /** The last node of each user. */
    private final Map<String, NodeProcess> places = new ConcurrentHashMap<>();

    void arrived(String user, NodeProcess node) {
        places.put(user, node);
    }

    /** Marks the messages that a killed node may have held. */
    public void killed(NodeProcess node) {
        long now = System.nanoTime();
        for (TrackedMessage message : all.values()) {
            if (message.delivered == 0
                    && !message.returned
                    && now - message.written < FRESH.toNanos()
                    && (message.sender == node || message.receiver == node || places.get(message.to) == node)) {
                message.killed = true;
            }
        }
    }

    TrackedMessage write(String from, String to) {
        TrackedMessage message =
                new TrackedMessage("l" + numbers.incrementAndGet(), from, to, places.get(from), places.get(to));
        all.put(message.id, message);
        return message;
    }

    void acknowledged(TrackedMessage message) {
        message.acknowledged = true;
    }

    void delivered(String id) {
        TrackedMessage message = all.get(id);
        if (message != null) {
            synchronized (message) {
                message.delivered++;
            }
            longest.accumulateAndGet(System.nanoTime() - message.written, Math::max);
        }
    }

    void returned(String id) {
        TrackedMessage message = all.get(id);
        if (message != null) {
            message.returned = true;
        }
    }

    /** Returns the highest latency. */
    Duration longest() {
        return Duration.ofNanos(longest.get());
    }

    public List<TrackedMessage> missing() {
        return all.values().stream().filter(TrackedMessage::missing).toList();
    }

    public Count count() {
        List<TrackedMessage> messages = new ArrayList<>(all.values());
        return new Count(
                messages.size(),
                messages.stream().filter(message -> message.acknowledged).count(),
                messages.stream().filter(message -> message.delivered > 0).count(),
                messages.stream().filter(message -> message.returned).count(),
                messages.stream()
                        .mapToLong(message -> Math.max(0, message.delivered - 1))
                        .sum(),
                messages.stream().filter(TrackedMessage::missing).count());
    }
}
