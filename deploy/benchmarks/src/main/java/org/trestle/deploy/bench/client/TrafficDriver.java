package org.trestle.deploy.bench.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;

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
        generator.run(() -> idle.addAll(conversations));
    }

    /** Keeps this many messages in flight. There must be at least as many conversations. */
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
        generator.run(() -> sendDue(generation, System.nanoTime(), 1e9 / messagesPerSecond));
    }

    private void sendDue(int startedIn, long firstDue, double meanIntervalNanos) {
        if (startedIn != generation) {
            return;
        }
        long due = firstDue;
        for (long now = System.nanoTime(); due <= now; due += (long) (random.nextExponential() * meanIntervalNanos)) {
            if (idle.isEmpty()) {
                overdue.add(due);
            } else {
                send(due);
            }
        }
        long nextDue = due;
        generator.schedule(() -> sendDue(startedIn, nextDue, meanIntervalNanos), nextDue - System.nanoTime());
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

    /** Stops sending, and verifies that every message has been delivered and acknowledged. */
    public void drain() throws IOException {
        generator.run(() -> {
            generation++;
            window = 0;
            overdue.clear();
        });
        generator.awaitCondition(() -> inFlight == 0, "messages that were never delivered");
        generator.awaitAcknowledgements();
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
