package org.trestle.deploy.bench.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** Sends messages in many conversations, which take turns, either as fast as the server allows or at a fixed rate. */
public final class TrafficDriver {
    private final LoadGenerator generator;
    private final List<Long> processes;

    // The remaining fields are confined to the event loop.
    private final ArrayDeque<ClosedLoopTrafficSource> idle = new ArrayDeque<>();
    /**
     * The scheduled send times of the messages that are late because no conversation was idle. Used only when sending
     * at a fixed rate.
     */
    private final ArrayDeque<Long> overdue = new ArrayDeque<>();

    private final DelayHistogram delays = new DelayHistogram();
    private final SplittableRandom random = new SplittableRandom(1);
    private int window;
    private int inFlight;
    private long delivered;
    /** Changes whenever the load stops. The timer of a fixed-rate load ends when it sees a different value. */
    private int generation;

    /** @param processes the server's processes, whose CPU time is measured */
    public TrafficDriver(LoadGenerator generator, List<Long> processes) {
        this.generator = generator;
        this.processes = processes;
    }

    public void add(List<? extends ClosedLoopTrafficSource> conversations) throws IOException {
        add(conversations, 1);
    }

    /** Adds conversations that can each have this many messages in flight, as the senders of a {@link MessageTracker} can. */
    public void add(List<? extends ClosedLoopTrafficSource> conversations, int messages) throws IOException {
        generator.run(() -> Collections.nCopies(messages, conversations).forEach(idle::addAll));
    }

    /** Keeps this many messages in flight. The conversations must allow as many. */
    public void saturate(int messages) throws IOException {
        generator.run(() -> {
            window = messages;
            while (inFlight < window) {
                send(System.nanoTime());
            }
        });
    }

    /** Sends messages at random times (a Poisson process), regardless of how fast the server delivers them. */
    public void pace(int messagesPerSecond) throws IOException {
        generator.run(() -> sendDue(generation, System.nanoTime(), () -> random.nextExponential() / messagesPerSecond));
    }

    /** Like {@link #pace}, at equal intervals. */
    public void paceEvenly(int messagesPerSecond) throws IOException {
        generator.run(() -> sendDue(generation, System.nanoTime(), () -> 1.0 / messagesPerSecond));
    }

    /** Sends exactly this many messages at random times of the next second. Completes when the last one was due. */
    public CompletableFuture<Void> sendWithinASecond(int messages) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        long second = TimeUnit.SECONDS.toNanos(1);
        ThreadLocalRandom.current().longs(messages, 0, second).forEach(delay -> {
            long due = System.nanoTime() + delay;
            generator.schedule(() -> sendOrQueue(due), delay);
        });
        generator.schedule(() -> sent.complete(null), second);
        return sent;
    }

    private void sendOrQueue(long due) {
        if (idle.isEmpty()) {
            overdue.add(due);
        } else {
            send(due);
        }
    }

    private void sendDue(int startedIn, long firstDue, DoubleSupplier intervalSeconds) {
        if (startedIn != generation) {
            return;
        }
        long due = firstDue;
        for (long now = System.nanoTime(); due <= now; due += (long) (intervalSeconds.getAsDouble() * 1e9)) {
            sendOrQueue(due);
        }
        long nextDue = due;
        generator.schedule(() -> sendDue(startedIn, nextDue, intervalSeconds), nextDue - System.nanoTime());
    }

    /**
     * Sends a message in an idle conversation. Its latency is measured from {@code due}, the scheduled send time, so
     * that it includes any time for which a stalled server delayed the sending.
     */
    private void send(long due) {
        ClosedLoopTrafficSource conversation = idle.remove();
        inFlight++;
        conversation.sendNext(() -> {
            long now = System.nanoTime();
            delays.add(now - due);
            delivered++;
            inFlight--;
            idle.add(conversation);
            if (!overdue.isEmpty()) {
                send(overdue.remove());
            } else if (inFlight < window) {
                send(now);
            }
        });
    }

    /** Schedules no further messages. */
    public void stop() throws IOException {
        generator.run(() -> {
            generation++;
            window = 0;
        });
    }

    /** Returns the number of messages that were due, and have not been delivered. */
    public int backlog() throws IOException {
        return generator.call(() -> inFlight + overdue.size());
    }

    /** Returns a quantile of the delays since the start of the last measurement, or of all if there was none. */
    public double delayMillis(double quantile) throws IOException {
        return generator.call(() -> delays.percentile(quantile));
    }

    public void clearDelays() throws IOException {
        generator.run(delays::clear);
    }

    /** Keeps {@code messages} in flight until {@code total} have been delivered, and then drains them. */
    public void warmUp(int messages, int total) throws IOException {
        saturate(messages);
        generator.awaitCondition(() -> delivered >= total, "the warm-up");
        drain();
    }

    public void awaitDeliveries() throws IOException {
        generator.awaitCondition(() -> inFlight == 0, "messages that were never delivered");
    }

    /** Stops sending, and verifies that every message has been delivered and acknowledged. */
    public void drain() throws IOException {
        stop();
        generator.run(overdue::clear);
        awaitDeliveries();
        generator.awaitAcknowledgements();
    }

    /** Keeps this many messages in flight for a warm-up and a measurement, and then drains them. */
    public TrafficMeasurement measureSaturated(int messages, Duration warmUp, int seconds) throws IOException {
        saturate(messages);
        generator.pause(warmUp);
        TrafficMeasurement measured = measure(seconds);
        drain();
        return measured;
    }

    /** Measures the running load. */
    public TrafficMeasurement measure(int seconds) throws IOException {
        long deliveredBefore = generator.call(() -> {
            delays.clear();
            return delivered;
        });
        CpuTimeSample before = CpuTimeSample.take(processes);
        generator.pause(Duration.ofSeconds(seconds));
        CpuTimeSample used = CpuTimeSample.take(processes).since(before);
        TrafficMeasurement measurement = generator.call(() -> new TrafficMeasurement(
                delivered - deliveredBefore, used, delays.percentile(0.5), delays.percentile(0.99)));
        if (measurement.messages() == 0) {
            throw new IOException("no message was delivered in " + seconds + " s");
        }
        return measurement;
    }
}
