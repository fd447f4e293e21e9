package org.trestle.deploy.bench.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * Measures the time to fetch one page of an archive (XEP-0313) and the server's memory usage, first with few and then
 * with many archived messages.
 */
final class ArchivePagingWorkload implements Workload<XmppBenchmarkServer> {
    /**
     * The number of real messages in each account's archive: one sent and one received. The benchmark fills the
     * archives with duplicates of these messages.
     */
    static final int ORIGINALS_PER_ACCOUNT = 2;

    static final int SMALL_MESSAGES = 100_000;
    private static final int MESSAGES_PER_COPY = ORIGINALS_PER_ACCOUNT * XmppBenchmarkServer.USERS;
    private static final int READERS = 200;
    private static final int WARM_UP_QUERIES_IN_FLIGHT = 4;
    private static final double GROWTH_TARGET = 2;
    /**
     * The allowed ratio of the memory usage with large archives to that with small ones. Memory must not grow with the
     * archives; the extra 10 % covers the variation between two starts of a node.
     */
    private static final double MEMORY_TARGET = 1.1;

    private record Phase(TrafficMeasurement anyPage, TrafficMeasurement newestPage, long memoryBytes, long fileBytes) {}

    private final int largeMessages;
    private final int seconds;
    private final int warmUpSeconds;

    ArchivePagingWorkload(int largeMessages, int seconds, int warmUpSeconds) {
        this.largeMessages = largeMessages;
        this.seconds = seconds;
        this.warmUpSeconds = warmUpSeconds;
    }

    @Override
    public String title() {
        return String.format(Locale.ROOT, "%,d archived messages", largeMessages);
    }

    @Override
    public String unit() {
        return "a page of 50 from a random time, median ms";
    }

    @Override
    public boolean needsFreshServer() {
        return true;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server.settings().archives() == ServerSettings.Archives.SQLITE;
    }

    @Override
    public int seconds() {
        return 4 * seconds + warmUpSeconds + largeMessages / 50_000;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(ArchiveBench.relativeToPeers(TrestleXmppServer.ONE_NODE, 1.0));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        archiveOriginals(server);
        int smallCopies = SMALL_MESSAGES / MESSAGES_PER_COPY;
        int largeCopies = largeMessages / MESSAGES_PER_COPY;
        Instant start = Instant.now().minusSeconds(largeCopies + 60L).truncatedTo(ChronoUnit.SECONDS);
        Phase small = fillAndMeasure(server, start, 0, smallCopies);
        Phase large = fillAndMeasure(server, start, smallCopies, largeCopies);
        String base = String.format(Locale.ROOT, " relative to %,d messages", SMALL_MESSAGES);
        return new Sample(
                large.anyPage().medianMillis(),
                describe(large.anyPage()),
                List.of(
                        ratio(
                                "time of that page" + base,
                                large.anyPage().medianMillis(),
                                small.anyPage().medianMillis(),
                                "ms",
                                GROWTH_TARGET),
                        new SecondaryResult(
                                "the newest page, median ms",
                                large.newestPage().medianMillis(),
                                describe(large.newestPage()),
                                targets()),
                        ratio(
                                "time of the newest page" + base,
                                large.newestPage().medianMillis(),
                                small.newestPage().medianMillis(),
                                "ms",
                                GROWTH_TARGET),
                        ratio(
                                "memory" + base,
                                large.memoryBytes() / 1048576.0,
                                small.memoryBytes() / 1048576.0,
                                "MiB",
                                MEMORY_TARGET),
                        new SecondaryResult(
                                "bytes on disk per message", (double) large.fileBytes() / largeMessages, List.of())));
    }

    private static String describe(TrafficMeasurement pages) {
        return String.format(
                Locale.ROOT, "%.2f ms of CPU; %,d pages", pages.microsPerMessage() / 1000, pages.messages());
    }

    private static SecondaryResult ratio(String unit, double large, double small, String baseUnit, double target) {
        return new SecondaryResult(
                unit,
                large / small,
                String.format(Locale.ROOT, "%.1f against %.1f %s", large, small, baseUnit),
                List.of(PerformanceTarget.atMost(TrestleXmppServer.ONE_NODE, target)));
    }

    private static void archiveOriginals(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            List<OneToOneChatTraffic> chats = OneToOneChatTraffic.ring(
                    generator, generator.login(ClientEndpoint.tcp(server), XmppBenchmarkServer.USERS));
            generator.forEach(
                    chats.size(),
                    READERS,
                    i -> {
                        CompletableFuture<Void> delivered = new CompletableFuture<>();
                        chats.get(i).sendNext(() -> delivered.complete(null));
                        return delivered;
                    },
                    "the first messages");
            generator.awaitAcknowledgements();
            generator.endSessions();
        }
    }

    private Phase fillAndMeasure(XmppBenchmarkServer server, Instant start, int firstCopy, int copies)
            throws IOException {
        server.shutDown();
        ArchiveFiller.fill(server, start, firstCopy, copies);
        server.startAgain();
        SplittableRandom random = new SplittableRandom(1);
        int lastStart = copies - ArchivePageRequester.PAGE_MESSAGES / ORIGINALS_PER_ACCOUNT;
        try (LoadGenerator generator = new LoadGenerator()) {
            List<ResumableClient> readers = generator.login(ClientEndpoint.tcp(server), READERS);
            TrafficDriver anyPage =
                    driver(generator, server, readers, () -> start.plusSeconds(random.nextInt(lastStart + 1)));
            anyPage.saturate(WARM_UP_QUERIES_IN_FLIGHT);
            generator.pause(server.warmUp(warmUpSeconds));
            anyPage.drain();
            return new Phase(
                    measure(anyPage),
                    measure(driver(generator, server, readers, () -> null)),
                    server.settledMemoryBytes(),
                    Files.size(server.archiveFile()));
        }
    }

    private static TrafficDriver driver(
            LoadGenerator generator,
            XmppBenchmarkServer server,
            List<ResumableClient> readers,
            Supplier<@Nullable Instant> starts)
            throws IOException {
        TrafficDriver driver = new TrafficDriver(generator, server.processes());
        driver.add(readers.stream()
                .map(reader -> new ArchivePageRequester(reader, generator::fail, starts))
                .toList());
        return driver;
    }

    private TrafficMeasurement measure(TrafficDriver driver) throws IOException {
        return driver.measureSaturated(1, Duration.ZERO, seconds);
    }
}
