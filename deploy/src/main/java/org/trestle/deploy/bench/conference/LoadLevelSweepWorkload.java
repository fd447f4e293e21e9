package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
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
abstract class LoadLevelSweepWorkload implements Workload<XmppBenchmarkServer> {
    private static final int LIGHT_RATE = 300;
    private static final int GROWTH_FACTOR = 10;
    private static final int MINUTE_SECONDS = 60;
    private static final int SETTLE_SECONDS = 2;

    private static final double SATURATED_TARGET = 0.33;
    private static final double LIGHT_TARGET = 1.0;
    private static final double DELAY_TARGET_MILLIS = 10;
    private static final double SECOND_MINUTE_TARGET = 1.5;
    private static final double GROWTH_TARGET = 1.2;

    private final ConferenceOptions options;
    private final double fsyncMillis;
    private final int conversations;
    private final int warmUpSeconds;
    private final String growingUnit;

    /** @param growingUnit the word for the conversations in the results table, in the plural, such as "rooms" */
    LoadLevelSweepWorkload(
            ConferenceOptions options, double fsyncMillis, int conversations, int warmUpSeconds, String growingUnit) {
        this.options = options;
        this.fsyncMillis = fsyncMillis;
        this.conversations = conversations;
        this.warmUpSeconds = warmUpSeconds;
        this.growingUnit = growingUnit;
    }

    /** Logs in clients and creates {@code count} additional conversations, numbered from {@code first}. */
    abstract List<? extends ClosedLoopTrafficSource> open(
            LoadGenerator generator, XmppBenchmarkServer server, int first, int count) throws IOException;

    @Override
    public String unit() {
        return "saturated, CPU µs/message";
    }

    @Override
    public int seconds() {
        return warmUpSeconds / 3 + 2 * options.seconds() + 20;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return ConferenceBench.relativeToPeers(SATURATED_TARGET);
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            TrafficDriver driver = new TrafficDriver(generator, server.processes());
            driver.add(open(generator, server, 0, conversations));
            driver.saturate(conversations);
            TrafficMeasurement secondMinute =
                    warmUp(generator, driver, server.warmUp(warmUpSeconds).toSeconds());
            driver.drain();

            List<SecondaryResult> results = new ArrayList<>();
            measureLightLoad(generator, driver, results);
            TrafficMeasurement saturated = measureSaturated(generator, driver);
            double memoryMiB = ResourceUsage.of(server.processes()).memoryBytes() / 1048576.0;
            results.add(new SecondaryResult("resident memory in MiB", memoryMiB, List.of()));
            if (secondMinute != null) {
                results.add(ratio("second minute after a start", secondMinute, saturated, SECOND_MINUTE_TARGET));
            }
            if (server instanceof TrestleXmppServer && options.runs("growth")) {
                driver.add(open(generator, server, conversations, (GROWTH_FACTOR - 1) * conversations));
                driver.saturate(conversations);
                generator.pause(Duration.ofSeconds(Math.min(warmUpSeconds, options.seconds())));
                results.add(ratio(
                        "ten times the " + growingUnit, measureSaturated(generator, driver), saturated, GROWTH_TARGET));
            }
            generator.endSessions();
            return new Sample(saturated.microsPerMessage(), saturated.describe(), results);
        }
    }

    /**
     * Keeps the load running for the warm-up time. If the server was newly started and the warm-up lasts at least two
     * minutes, this method measures the second minute and returns the result. Otherwise it returns null.
     */
    private @Nullable TrafficMeasurement warmUp(LoadGenerator generator, TrafficDriver driver, long seconds)
            throws IOException {
        if (!needsFreshServer() || seconds < 2 * MINUTE_SECONDS) {
            generator.pause(Duration.ofSeconds(seconds));
            return null;
        }
        generator.pause(Duration.ofSeconds(MINUTE_SECONDS));
        TrafficMeasurement secondMinute = driver.measure(MINUTE_SECONDS);
        generator.pause(Duration.ofSeconds(seconds - 2L * MINUTE_SECONDS));
        return secondMinute;
    }

    private void measureLightLoad(LoadGenerator generator, TrafficDriver driver, List<SecondaryResult> results)
            throws IOException {
        driver.pace(LIGHT_RATE);
        generator.pause(Duration.ofSeconds(Math.min(SETTLE_SECONDS, options.seconds())));
        TrafficMeasurement light = driver.measure(options.seconds());
        driver.drain();
        results.add(new SecondaryResult(
                LIGHT_RATE + " messages/s, CPU µs/message",
                light.microsPerMessage(),
                light.describe(),
                ConferenceBench.relativeToPeers(LIGHT_TARGET)));
        results.add(new SecondaryResult(
                LIGHT_RATE + " messages/s, p99 delay in ms",
                light.p99Millis(),
                String.format(Locale.ROOT, "median %.1f ms", light.medianMillis()),
                ConferenceBench.atMost(fsyncMillis + DELAY_TARGET_MILLIS)));
    }

    private TrafficMeasurement measureSaturated(LoadGenerator generator, TrafficDriver driver) throws IOException {
        driver.saturate(conversations);
        generator.pause(Duration.ofSeconds(Math.min(SETTLE_SECONDS, options.seconds())));
        TrafficMeasurement saturated = driver.measure(options.seconds());
        driver.drain();
        return saturated;
    }

    private static SecondaryResult ratio(
            String subject, TrafficMeasurement measured, TrafficMeasurement base, double target) {
        return new SecondaryResult(
                subject + ", CPU per message relative to the saturated figure",
                measured.microsPerMessage() / base.microsPerMessage(),
                String.format(Locale.ROOT, "%.0f µs; %s", measured.microsPerMessage(), measured.describe()),
                ConferenceBench.atMost(target));
    }
}
