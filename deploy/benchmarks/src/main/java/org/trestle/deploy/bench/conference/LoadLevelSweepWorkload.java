package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.RepeatedWorkload;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * The base class of the chat and meeting workloads. It measures a server at a low message rate and at saturation. For
 * Trestle, it can then measure again with ten times as many chats or meetings.
 */
abstract class LoadLevelSweepWorkload implements RepeatedWorkload<XmppBenchmarkServer> {
    static final int LIGHT_RATE = 300;

    private static final int GROWTH_FACTOR = 10;
    private static final int SETTLE_SECONDS = 2;

    private static final double SATURATED_TARGET = 0.25;
    private static final double LIGHT_TARGET = 0.7;
    private static final double SECOND_MINUTE_TARGET = 1.25;
    private static final double GROWTH_TARGET = 1.3;

    private final ConferenceOptions options;
    private final int conversations;
    private final int warmUpSeconds;

    LoadLevelSweepWorkload(ConferenceOptions options, int conversations, int warmUpSeconds) {
        this.options = options;
        this.conversations = conversations;
        this.warmUpSeconds = warmUpSeconds;
    }

    /** Logs in clients and creates {@code count} additional conversations, numbered from {@code first}. */
    abstract List<? extends ClosedLoopTrafficSource> open(
            LoadGenerator generator, XmppBenchmarkServer server, int first, int count) throws IOException;

    @Override
    public String unit() {
        return ResultUnits.SATURATED;
    }

    @Override
    public int seconds() {
        return warmUpSeconds / 3 + 2 * options.seconds() + 20;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return ConferenceBench.relativeToPeers(SATURATED_TARGET);
    }

    /** Measures what the workload writes to disk, if it has such a result. */
    List<SecondaryResult> measureStorage(LoadGenerator generator, TrafficDriver driver, TrestleXmppServer cluster)
            throws IOException {
        return List.of();
    }

    @Override
    public Series begin(XmppBenchmarkServer server) throws IOException {
        LoadGenerator generator = new LoadGenerator();
        try {
            return new Sweep(generator, server);
        } catch (IOException failed) {
            generator.close();
            throw failed;
        }
    }

    /** The conversations on one server. */
    private final class Sweep implements Series {
        private final LoadGenerator generator;
        private final XmppBenchmarkServer server;
        private final List<? extends ClosedLoopTrafficSource> original;
        private final TrafficDriver driver;
        private final List<TrafficMeasurement> minutes;
        private final int refused;
        private final List<Double> saturatedMicros = new ArrayList<>();

        Sweep(LoadGenerator generator, XmppBenchmarkServer server) throws IOException {
            this.generator = generator;
            this.server = server;
            generator.retryRefusedStanzas(true);
            original = open(generator, server, 0, conversations);
            driver = new TrafficDriver(generator, server.processes());
            driver.add(original);
            driver.saturate(conversations);
            minutes = warmUp(generator, driver, server.warmUp(warmUpSeconds).toSeconds());
            driver.drain();
            refused = generator.refusals();
            generator.retryRefusedStanzas(false);
        }

        private boolean isMeasuredBuild() {
            return server.name().equals(TrestleXmppServer.THREE_NODES);
        }

        @Override
        public Sample next() throws IOException {
            List<SecondaryResult> results = measureLightLoad(generator, driver, server);
            driver.saturate(conversations);
            settle(generator);
            long[][] threadsBefore = ThreadCosts.cpuMicros(server.processes());
            TrafficMeasurement saturated = driver.measure(options.seconds());
            long[][] threadsAfter = ThreadCosts.cpuMicros(server.processes());
            double memoryMiB = ResourceUsage.of(server.processes()).memoryBytes() / 1048576.0;
            driver.drain();
            results.add(new SecondaryResult(ResultUnits.MEMORY, memoryMiB, List.of()));
            if (isMeasuredBuild()) {
                results.addAll(ThreadCosts.between(threadsBefore, threadsAfter, saturated.messages()));
            }
            saturatedMicros.add(saturated.microsPerMessage());
            String refusals = refused == 0 ? "" : "; " + refused + " stanzas refused during the warm-up";
            return new Sample(saturated.microsPerMessage(), saturated.describe() + refusals, results);
        }

        @Override
        public List<SecondaryResult> finish() throws IOException {
            List<SecondaryResult> results = new ArrayList<>();
            double steadyMicros = saturatedMicros.stream().sorted().toList().get(saturatedMicros.size() / 2);
            if (server instanceof TrestleXmppServer cluster && isMeasuredBuild()) {
                results.addAll(measureStorage(generator, driver, cluster));
                if (options.runs("growth")) {
                    List<TrafficMeasurement> grown = measureGrown(generator, driver, server, saturatedMicros.size());
                    // The JIT compilers have gone on working meanwhile. Measure the original size again, so that their
                    // progress does not hide the cost of the growth.
                    TrafficDriver again = new TrafficDriver(generator, server.processes());
                    again.add(original);
                    again.saturate(conversations);
                    settle(generator);
                    steadyMicros = Math.min(
                            steadyMicros, again.measure(options.seconds()).microsPerMessage());
                    again.drain();
                    for (TrafficMeasurement each : grown) {
                        results.add(
                                ratio(ResultUnits.GROWTH, each, steadyMicros, ConferenceBench.atMost(GROWTH_TARGET)));
                    }
                }
            }
            if (!minutes.isEmpty()) {
                results.add(new SecondaryResult(ResultUnits.REFUSED, refused, ConferenceBench.atMost(0)));
                results.add(ratio(ResultUnits.FIRST_MINUTE, minutes.get(0), steadyMicros, List.of()));
                results.add(ratio(
                        ResultUnits.SECOND_MINUTE,
                        minutes.get(1),
                        steadyMicros,
                        ConferenceBench.atMost(SECOND_MINUTE_TARGET)));
            }
            generator.endSessions();
            return results;
        }

        @Override
        public void close() {
            generator.close();
        }
    }

    /**
     * Keeps the load running for the warm-up time. Returns the measurements of the first two minutes if the server was newly
     * started and the warm-up is that long, and otherwise an empty list.
     */
    private List<TrafficMeasurement> warmUp(LoadGenerator generator, TrafficDriver driver, long seconds)
            throws IOException {
        int minute = options.minuteSeconds();
        if (!needsFreshServer() || seconds < 2L * minute) {
            generator.pause(Duration.ofSeconds(seconds));
            return List.of();
        }
        List<TrafficMeasurement> minutes = List.of(driver.measure(minute), driver.measure(minute));
        generator.pause(Duration.ofSeconds(seconds - 2L * minute));
        return minutes;
    }

    /** Measures ten times as many conversations with as many messages in flight, and then ends the added sessions. */
    private List<TrafficMeasurement> measureGrown(
            LoadGenerator generator, TrafficDriver driver, XmppBenchmarkServer server, int samples) throws IOException {
        int originalClients = generator.clientCount();
        generator.retryRefusedStanzas(true);
        driver.add(open(generator, server, conversations, (GROWTH_FACTOR - 1) * conversations));
        generator.retryRefusedStanzas(false);
        driver.saturate(conversations);
        generator.pause(Duration.ofSeconds(Math.min(warmUpSeconds, options.seconds())));
        List<TrafficMeasurement> grown = new ArrayList<>();
        while (grown.size() < samples) {
            grown.add(driver.measure(options.seconds()));
        }
        driver.drain();
        generator.endSessionsFrom(originalClients);
        return grown;
    }

    private List<SecondaryResult> measureLightLoad(
            LoadGenerator generator, TrafficDriver driver, XmppBenchmarkServer server) throws IOException {
        driver.pace(LIGHT_RATE);
        settle(generator);
        long wakeUpsBefore = ResourceUsage.wakeUps(server.processes());
        TrafficMeasurement light = driver.measure(options.seconds());
        double wakeUps = ResourceUsage.wakeUps(server.processes()) - wakeUpsBefore;
        driver.drain();
        List<SecondaryResult> results = new ArrayList<>();
        results.add(new SecondaryResult(
                ResultUnits.LIGHT_CPU,
                light.microsPerMessage(),
                light.describe(),
                ConferenceBench.relativeToPeers(LIGHT_TARGET)));
        results.add(new SecondaryResult(
                ResultUnits.LIGHT_DELAY,
                light.p99Millis(),
                String.format(Locale.ROOT, "median %.1f ms", light.medianMillis()),
                List.of()));
        results.add(new SecondaryResult(ResultUnits.WAKE_UPS, wakeUps / light.messages(), List.of()));
        return results;
    }

    private void settle(LoadGenerator generator) throws IOException {
        generator.pause(Duration.ofSeconds(Math.min(SETTLE_SECONDS, options.seconds())));
    }

    private static SecondaryResult ratio(
            String unit, TrafficMeasurement measured, double steadyMicros, List<PerformanceTarget> targets) {
        return new SecondaryResult(
                unit,
                measured.microsPerMessage() / steadyMicros,
                String.format(
                        Locale.ROOT,
                        "%.0f against %.0f µs; %s",
                        measured.microsPerMessage(),
                        steadyMicros,
                        measured.describe()),
                targets);
    }
}
