package org.trestle.deploy.bench.xmpp;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.client.DelayHistogram;

/**
 * A message flow from one stream to another with a limited number of messages in flight. Each arrival releases the next
 * message. Used only on the load generator's thread.
 */
final class WindowedMessageSender {
    private final LoadGeneratorConnection from;
    private final ByteBuf message;
    private final @Nullable DelayHistogram latencies;
    private final long[] departures;
    private long sent;
    private long received;
    private boolean open;

    /** @param window the maximum number of messages in flight */
    WindowedMessageSender(
            LoadGeneratorConnection from, String message, int window, @Nullable DelayHistogram latencies) {
        this.from = from;
        this.message = from.bytes(message);
        this.latencies = latencies;
        this.departures = new long[window];
    }

    void open() {
        open = true;
        send(departures.length);
    }

    /** Stops sending. Messages in flight are still counted. */
    void stop() {
        open = false;
    }

    /** Sends one message now and measures its latency from {@code dueNanos}. Used for open-loop rates. */
    void sendAt(long dueNanos) {
        departures[(int) (sent % departures.length)] = dueNanos;
        sent++;
        from.send(message, 1);
    }

    /** Records arrivals at the receiver. */
    void arrived(int messages) {
        if (latencies != null) {
            long now = System.nanoTime();
            for (int i = 0; i < messages; i++) {
                latencies.add(now - departures[(int) ((received + i) % departures.length)]);
            }
        }
        received += messages;
        if (open) {
            send(messages);
        }
    }

    private void send(int messages) {
        if (latencies != null) {
            long now = System.nanoTime();
            for (int i = 0; i < messages; i++) {
                departures[(int) ((sent + i) % departures.length)] = now;
            }
        }
        sent += messages;
        from.send(message, messages);
    }

    long sent() {
        return sent;
    }

    long received() {
        return received;
    }

    void release() {
        message.release();
    }
}
