package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.DelayHistogram;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Sends 1,000 messages per second in an open loop. Latency is measured from the scheduled send time. */
final class FixedRateWorkload implements Workload<XmppBenchmarkServer> {
    private static final int RATE = 1000;
    private static final double TARGET_MICROS = 60;
    private static final double P99_AIM = 1;

    private final ThroughputWorkload.Seconds seconds;

    FixedRateWorkload(ThroughputWorkload.Seconds seconds) {
        this.seconds = seconds;
    }

    @Override
    public String title() {
        return "client to client, plain, 1,000 messages/s";
    }

    @Override
    public String unit() {
        return "CPU µs/message";
    }

    @Override
    public int seconds() {
        return seconds.all();
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server.takesAllTraffic();
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.atMost(TrestleXmppServer.ONE_NODE, TARGET_MICROS));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (XmppLoadGenerator load = new XmppLoadGenerator()) {
            DelayHistogram latencies = new DelayHistogram();
            List<WindowedMessageSender> lanes =
                    ThroughputWorkload.pairs(load, server, ClientTransport.PLAIN, latencies);
            long period = TimeUnit.SECONDS.toNanos(1) / RATE;
            long[] due = {System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(100)};
            int[] next = {0};
            Future<?> clock = load.group()
                    .next()
                    .scheduleAtFixedRate(
                            () -> {
                                long now = System.nanoTime();
                                while (due[0] <= now) {
                                    lanes.get(next[0]++ % lanes.size()).sendAt(due[0]);
                                    due[0] += period;
                                }
                            },
                            100_000,
                            500,
                            TimeUnit.MICROSECONDS);
            ThroughputWorkload.after(load, seconds.warm());
            ThroughputWorkload.on(load, latencies::clear);
            ResourceUsage start = ResourceUsage.of(server.processes());
            long from = System.nanoTime();
            ThroughputWorkload.after(load, seconds.measured());
            double sent = (System.nanoTime() - from) / (double) period;
            long micros = ResourceUsage.of(server.processes()).cpuMicros() - start.cpuMicros();
            clock.cancel(false);
            ThroughputWorkload.awaitDelivery(load, lanes);
            ThroughputWorkload.on(load, () -> lanes.forEach(WindowedMessageSender::release));
            return new Sample(
                    micros / sent,
                    String.format(
                            Locale.ROOT,
                            "p50 %.2f ms, p99 %.2f ms",
                            latencies.percentile(0.5),
                            latencies.percentile(0.99)),
                    new SecondaryResult(
                            "p99 ms",
                            latencies.percentile(0.99),
                            List.of(PerformanceTarget.atMost(TrestleXmppServer.ONE_NODE, P99_AIM))));
        }
    }
}
