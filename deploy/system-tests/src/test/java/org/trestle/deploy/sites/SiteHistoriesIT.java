package org.trestle.deploy.sites;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.trestle.deploy.histories.Fault.pause;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bridge.JidConflictSimulator;
import org.trestle.deploy.bridge.OperatorWriteSimulator;
import org.trestle.deploy.bridge.UserTrafficGenerator;
import org.trestle.deploy.histories.ClusterHistory;
import org.trestle.deploy.histories.ComponentsBehindConnector;
import org.trestle.deploy.histories.StoredContent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.history.HistoryVerdict;
import org.trestle.deploy.sites.TwoSites.Leadership;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.support.client.RawClient;

/**
 * Applies {@link SiteEvent}s to {@link TwoSites} while one user on each node sends messages. It measures how long the
 * users are interrupted, and checks their history against the delivery guarantee. {@code deploy/histories --sites} runs
 * it with all events.
 *
 * <p>All users must be served again within 5 s after a site is killed, and within 10 s after a cut. A call must be back within 10 s, and a
 * fault of the witness must disconnect nobody. Without {@code --timed}, the lease is 10 s, and each limit is 30 s longer.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
@Tag("system")
final class SiteHistoriesIT {
    private static final List<String> USERS = List.of("alice", "bob", "carol", "dave");
    private static final long EVERY_MILLIS = Long.getLong("trestle.every", 400);
    private static final long LEASE_MILLIS = SiteMeasurements.TIMED ? 2_000 : 10_000;
    private static final int PROBE_MILLIS = 100;
    private static final int SHOWN_VIOLATIONS = 3;

    private static final long RESUME_AFTER_KILL_MILLIS = 5_000;
    private static final long RESUME_AFTER_CUT_MILLIS = 10_000;
    private static final long CONNECTOR_PAUSE_MILLIS = 8_000;
    private static final long SOUND_MILLIS = 10_000;
    private static final long UNNOTICED_MILLIS = 1_000;
    private static final long WITNESS_MIB = 256;
    /** How long the cluster is observed in a failure that must not disturb it again. */
    private static final Duration OBSERVATION = Duration.ofSeconds(10);

    private final TestResources closing = new TestResources();
    private final SiteMeasurements measurements = new SiteMeasurements();
    private final Path file = Path.of(System.getProperty("trestle.history", "target/site-history.txt"));
    private final AtomicInteger disconnections = new AtomicInteger();
    private TwoSites sites;
    private HistoryFile history;
    private StoredContent content;
    private UserTrafficGenerator users;
    private JidConflictSimulator rover;
    private OperatorWriteSimulator writes;
    private ComponentsBehindConnector components;
    private @Nullable SiteCalls calls;
    private long witnessPeakMiB;

    @BeforeEach
    void form() throws IOException {
        Programs.need("ip", "ss", "nft", "ping", "python3");
        try {
            sites = closing.add(new TwoSites());
        } catch (IOException notPermitted) {
            abort("SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
        }
        history = closing.add(new HistoryFile(file));
        content = new StoredContent(history, Long.getLong("trestle.seed", 1));
        sites.form(SiteMeasurements.TIMED);
        sites.servers().forEach(node -> history.write("director", node.name(), EventType.LOCATED, sites.siteOf(node)));
        history.write("director", sites.witness().name(), EventType.LOCATED, TwoSites.WITNESS_SITE, "witness");
        ClusterHistory.recordLogs(sites.cluster.nodes(), LEASE_MILLIS, history);
        populate();
        components = closing.add(new ComponentsBehindConnector(sites.cluster, history));
    }

    private void populate() {
        Map<String, String> passwords = new LinkedHashMap<>();
        for (String name : USERS) {
            sites.cluster.addUser(name, "password of " + name);
            passwords.put(name + "@" + ProcessCluster.DOMAIN, "password of " + name);
        }
        sites.cluster.addUser(StoredContent.USER, StoredContent.PASSWORD);
        ClusterHistory.publishRooms(sites.servers().get(0));
        sites.cluster.addUser("rover", "password of rover");
        List<InetSocketAddress> clients = sites.servers().stream()
                .map(node -> new InetSocketAddress(node.address(), node.clientPort()))
                .toList();
        users = closing.add(new UserTrafficGenerator(
                passwords,
                ClusterHistory.ROOM,
                clients,
                line -> disconnections.addAndGet(line.contains(" lost ") ? 1 : 0),
                history));
        rover = closing.add(
                new JidConflictSimulator("rover@" + ProcessCluster.DOMAIN, "password of rover", clients, history));
        writes = new OperatorWriteSimulator(
                sites.servers().stream().map(NodeProcess::directory).toList(), Duration.ofMillis(500), history);
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void usersOutlastTheEvents() throws Exception {
        verify(System.getProperty("trestle.events", "kill-leader-site"), Boolean.getBoolean("trestle.call"));
    }

    @Test
    @Tag("extended")
    @Tag("browser")
    void usersAndCallsOutlastAllEvents() throws Exception {
        verify("all", true);
    }

    private void verify(String events, boolean withCalls) throws Exception {
        if (withCalls) {
            calls = closing.add(new SiteCalls(sites));
            calls.install();
        }
        Throwable unfinished = null;
        try {
            record(SiteEvent.parse(events));
        } catch (AssertionError | RuntimeException failed) {
            unfinished = failed; // The history up to this point may show the reason.
        }
        history.close();

        HistoryVerdict verdict = HistoryVerdict.on(file);
        String rules = verdict.report(SHOWN_VIOLATIONS);
        System.out.println(measurements.table() + "\n" + rules + "in " + file.toAbsolutePath());
        if (unfinished != null) {
            throw new AssertionError(unfinished.getMessage() + "\nThe unfinished history:\n" + rules, unfinished);
        }
        String measured = System.getProperty("trestle.measured");
        if (measured != null) {
            Files.writeString(Path.of(measured), report(verdict, withCalls));
        }
        assertTrue(verdict.holds(), rules);
        assertEquals(List.of(), measurements.exceeded());
    }

    private String report(HistoryVerdict verdict, boolean withCalls) throws IOException {
        return """
                # Failures of a site

                Measured with `deploy/histories --sites%s` on %s, with a load average of %s at the end.
                The method is in `docs/reference/benchmarks.md`.

                %s
                %s
                %s
                %s""".formatted(
                        withCalls ? " --call" : "",
                        HostDescription.describe(),
                        HostDescription.loadAverage(),
                        measurements.table(),
                        verdict.ruleTable(),
                        verdict.exceptionTable(),
                        verdict.table());
    }

    private void record(List<SiteEvent> events) throws Exception {
        components.start(EVERY_MILLIS);
        users.connect();
        rover.move();
        awaitUsers();
        // The browsers need most of the processor time of a small host.
        users.send(calls == null ? EVERY_MILLIS : 3 * EVERY_MILLIS);
        writes.start();
        for (SiteEvent event : events) {
            apply(event);
        }
        users.stopSending();
        writes.stop();
        awaitUsers();
        Await.untilTrue(Await.TIMEOUT, () -> "the last messages are delivered", users::isDelivered);
        components.finish();
        writes.readAll();
        ClusterHistory.readArchives(sites.servers(), USERS, history);
        sites.servers().forEach(content::read);

        NodeProcess witness = sites.witness();
        assertEquals(List.of("tcp " + witness.address() + ":" + witness.clusterPort()), sites.witnessSockets());
        witnessPeakMiB = Math.max(witnessPeakMiB, sites.witnessPeakMiB());
        measurements.add("all", "Peak resident memory of the witness", witnessPeakMiB, WITNESS_MIB, " MiB");
    }

    private void apply(SiteEvent event) throws Exception {
        users.reconnectToPreferredNodes();
        awaitUsers();
        witnessPeakMiB = Math.max(witnessPeakMiB, sites.witnessPeakMiB());
        users.resetCounts();
        components.awaitDelivery();
        String site = event.site(sites.siteOf(sites.awaitLeadership().leader()));
        switch (event) {
            case CUT_LINK -> cutLink(site);
            case KILL_WITNESS, CUT_WITNESS -> failWitness(event);
            default -> failSite(event, site);
        }
        String node = sites.nodesIn(site).get(0).name();
        history.write("director", node, EventType.ENDS, event.toString());
        sites.repair();
        awaitUsers();
        // A file from the outage can be copied only now. Until then, losing the other site would be a second fault.
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "every file has a copy in each site",
                () -> sites.servers()
                                .get(0)
                                .command("site", "status")
                                .lines()
                                .filter(line -> line.contains("no file is stored only in this site"))
                                .count()
                        == 2);
        history.write("director", node, EventType.WHOLE);
        measurements.time(
                event,
                "Longest pause of a component behind a connector",
                components.awaitDelivery(),
                CONNECTOR_PAUSE_MILLIS);
        measurements.count(event, "Sessions that were lost", users.newLogins(), 0);
    }

    /** Begins an event, and returns the milliseconds from now until all users are served again. */
    private CompletableFuture<Long> begin(SiteEvent event, String site) throws IOException, InterruptedException {
        history.write("director", sites.nodesIn(site).get(0).name(), EventType.BEGINS, event.toString());
        long startNanos = System.nanoTime();
        if (event == SiteEvent.CUT_LINK) {
            sites.network.cutLink(site, TwoSites.otherSite(site));
        } else if (event.kills()) {
            sites.nodesIn(site).forEach(node -> history.write("director", node.name(), EventType.FAILS));
            sites.kill(site);
            if (calls != null && TwoSites.SITES.contains(site)) {
                calls.kill(site);
            }
        } else {
            sites.network.cutOff(site);
        }
        return CompletableFuture.supplyAsync(() -> {
            awaitUsers();
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        });
    }

    /** The users upload a file to each node of the site just before it fails, and read all files while it is down. */
    private void failSite(SiteEvent event, String site) throws Exception {
        sites.nodesIn(site).forEach(content::store);
        CompletableFuture<CompletableFuture<Long>> resumed = new CompletableFuture<>();
        PageScript.Action fault = () -> resumed.complete(begin(event, site));
        if (calls != null) {
            try {
                measurements.time(event, "Sound and video are back", calls.holdCall(site, fault), SOUND_MILLIS);
            } catch (AssertionError failed) {
                measurements.failure(event, "The call", failed.getMessage()); // The run goes on, and fails at its end.
            }
        }
        if (!resumed.isDone()) {
            fault.run();
        }
        measurements.time(
                event,
                "All sessions are served again",
                resumed.join().join(),
                event.kills() ? RESUME_AFTER_KILL_MILLIS : RESUME_AFTER_CUT_MILLIS);
        rover.move();
        List<NodeProcess> survivors = sites.nodesIn(TwoSites.otherSite(site));
        survivors.forEach(content::read);
        content.store(survivors.get(0));
    }

    private void cutLink(String leaderSite) throws IOException, InterruptedException {
        SiteEvent event = SiteEvent.CUT_LINK;
        List<Leadership> leaders = new ArrayList<>(List.of(sites.awaitLeadership()));
        CompletableFuture<Long> resumed = begin(event, leaderSite);
        Runnable sample = () -> {
            sites.leadership()
                    .filter(now -> now.term() > leaders.get(leaders.size() - 1).term())
                    .ifPresent(leaders::add);
            pause(200);
        };
        while (!resumed.isDone()) {
            sample.run();
        }
        measurements.time(event, "All sessions are served again", resumed.join(), RESUME_AFTER_CUT_MILLIS);
        long settledTerm = leaders.get(leaders.size() - 1).term();
        rover.move();
        for (long end = System.nanoTime() + OBSERVATION.toNanos(); System.nanoTime() < end; ) {
            sample.run();
        }
        Leadership last = leaders.get(leaders.size() - 1);
        measurements.count(event, "Elections after that", last.term() - settledTerm, 0);
        List<String> leadingSites = leaders.stream()
                .map(each -> sites.siteOf(each.leader()))
                .filter(TwoSites.SITES::contains)
                .toList();
        long changes = IntStream.range(1, leadingSites.size())
                .filter(i -> !leadingSites.get(i).equals(leadingSites.get(i - 1)))
                .count();
        measurements.add(event.toString(), "Changes of the leading site", changes, 1, "");

        String serving = leadingSites.get(leadingSites.size() - 1);
        sites.nodesIn(serving).forEach(content::store);
        for (NodeProcess node : sites.nodesIn(TwoSites.otherSite(serving))) {
            assertFalse(acceptsLogin(node), () -> node + " serves clients, although " + serving + " does: " + leaders);
        }
    }

    private static boolean acceptsLogin(NodeProcess node) {
        try (RawClient client = RawClient.tls(node, "0.0.0.0")) {
            client.login(ProcessCluster.DOMAIN, StoredContent.USER, StoredContent.PASSWORD);
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    private void failWitness(SiteEvent event) throws IOException, InterruptedException {
        Await.untilTrue(Await.TIMEOUT, () -> "no alarm names the witness: " + alarms(), () -> !isWitnessMissing());
        int disconnectedBefore = disconnections.get();
        long startNanos = System.nanoTime();
        long longestMillis = begin(event, TwoSites.WITNESS_SITE).join();
        CompletableFuture<Long> alarmed = CompletableFuture.supplyAsync(() -> {
            Await.untilTrue(Await.TIMEOUT, () -> "an alarm names the witness: " + alarms(), this::isWitnessMissing);
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        });
        while (!alarmed.isDone() || System.nanoTime() - startNanos < OBSERVATION.toNanos()) {
            longestMillis = Math.max(longestMillis, awaitUsers());
        }
        measurements.time(event, "Longest wait for an acknowledgement", longestMillis, UNNOTICED_MILLIS);
        measurements.count(event, "Disconnections", disconnections.get() - disconnectedBefore, 0);
        measurements.add(event.toString(), "The alarm is raised", alarmed.join(), Long.MAX_VALUE, " ms");
    }

    private boolean isWitnessMissing() {
        return Pattern.compile("\"type\":\"xmppClusterPeerMissing\"[^}]*"
                        + sites.witness().name())
                .matcher(alarms())
                .find();
    }

    private String alarms() {
        return String.valueOf(sites.servers().get(0).tryCommand("xmpp", "alarms", "--json"));
    }

    /** Waits until each user has an acknowledgement for a stanza that it sends from now on. Returns the milliseconds. */
    private long awaitUsers() {
        long now = System.nanoTime();
        return Await.untilTrue(Await.TIMEOUT, () -> "all users are connected and acknowledged", () -> {
            users.requestAcknowledgements(now);
            pause(PROBE_MILLIS);
            return users.isAcknowledgedSince(now);
        });
    }
}
