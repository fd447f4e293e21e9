package org.trestle.deploy.hostile;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.LimitedResource;
import org.trestle.deploy.hostile.HostileVisitor.Identity;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.WebApi;
import org.trestle.node.Capabilities;

/**
 * Hostile clients, a hostile server and a hostile gateway abuse three nodes with 256 MiB heaps while bystanders use every feature and an operator changes settings.
 *
 * <p>The short form runs each {@link Abuse} once. With {@code -Dtrestle.rounds=N}, each abuse runs N times with each
 * identity that it applies to, and the nodes use the default lease and election timeout. {@code -Dtrestle.seed} selects
 * the order, the identities, the target nodes and the source addresses.
 *
 * <p>Delays are only printed, because other tests share the processors. {@code deploy/bench abuse} sets
 * {@code -Dtrestle.benchmark=true}, which runs one visitor at a time and so measures each abuse by itself.
 * {@code -Dtrestle.abuses=A,B} selects the abuses.
 */
@Tag("system")
final class HostileClientsIT {
    private static final long SEED = Long.getLong("trestle.seed", 1);
    private static final int ROUNDS = Integer.getInteger("trestle.rounds", 0);
    private static final boolean BENCHMARK = Boolean.getBoolean("trestle.benchmark");
    private static final String ABUSES = System.getProperty("trestle.abuses", "");
    private static final int CONCURRENT_VISITORS = BENCHMARK ? 1 : 4;
    private static final Duration VISIT = Duration.ofSeconds(ROUNDS == 0 ? 10 : 25);
    private static final Duration TURN_PAUSE = Duration.ofMillis(200);
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);
    private static final String LINK_CALL_ID = "770000031";
    private static final int LINK_GUESTS = 40;

    /** A multiple of the number of identities of every abuse, so that each is selected equally often. */
    private static final int IDENTITY_ROTATIONS = 6;

    private static final int MAX_LOG_LINES_PER_ROUND = 1_000;

    /** Covers what the bystanders leave behind, such as the history of their room and the time of their last login. */
    private static final long STATE_TOLERANCE_BYTES = 64 << 10;

    /** Covers loaded classes, hash tables that do not shrink, and the cache of recent log entries. */
    private static final long HEAP_TOLERANCE_BYTES = 24 << 20;

    private final TestResources closing = new TestResources();
    private final ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_VISITORS);
    private final List<HostileVisitor.LinkGuest> linkGuests = new ArrayList<>();
    private ProcessCluster cluster;
    private BridgeProcess bridge;
    private int serverPort;
    private String focusPassword;

    /** The abuse that is running, if they run one at a time. */
    private volatile String currentAbuse = "all abuses";

    private record Visit(Abuse abuse, Identity identity, long seed) {}

    @AfterEach
    void stop() {
        threads.shutdownNow();
        closing.close();
    }

    @Test
    void bystandersAreServedAndResourcesReturnToTheirBaseline() throws Exception {
        formCluster();
        try {
            abuseAndRecover();
        } catch (Exception | AssertionError failure) {
            cluster.nodes().forEach(node -> System.out.println(node + " logged:\n" + node.tail()));
            throw failure;
        }
    }

    private void abuseAndRecover() throws Exception {
        Bystanders bystanders = closing.add(new Bystanders(cluster));
        BystanderFeatures features = addFeatures();
        Map<String, Long> usual = measureUndisturbed(bystanders, features, 0);
        bystanders.visit(0);
        bystanders.administer(0);
        Map<String, Double> budgetsBefore = budgets();
        List<Long> heapsBefore = heaps();
        List<Integer> linesBefore =
                cluster.nodes().stream().map(node -> node.logged("").size()).toList();
        addHostileUsers();
        addLinkGuests();
        // Visitors ignore refusals, so they would not notice that the hostile server is never admitted.
        try (RawClient stream = RawClient.server(cluster.node(2), serverPort, "127.0.0.1")) {
            MockRemoteServer.authenticate(stream, "s0." + RemoteAbuses.DOMAIN, ProcessCluster.DOMAIN);
        }

        List<Future<?>> visits = new ArrayList<>();
        HostileVisitor.Site site = new HostileVisitor.Site(
                cluster.nodes(), serverPort, features.downloadPath(), linkGuests, focusPassword);
        try (HostileVisitor visitor = new HostileVisitor(Identity.GATEWAY, site, SEED)) {
            ServiceAbuses.checkAdmission(visitor);
        }
        plan().forEach(visit -> visits.add(threads.submit(() -> run(visit, site))));
        Set<String> alarms = new TreeSet<>();
        Map<String, Delays> delaysByAbuse = new TreeMap<>();
        int turn = 1;
        for (; !visits.stream().allMatch(Future::isDone); turn++) {
            Delays loaded = delaysByAbuse.computeIfAbsent(currentAbuse, abuse -> new Delays());
            long start = System.nanoTime();
            bystanders.chat(turn);
            loaded.add("message", start);
            if (turn % 4 == 0) {
                features.use(turn / 4, loaded);
                bystanders.visit(turn / 4);
                bystanders.administer(turn / 4);
                Pattern.compile("\"type\":\"budgetExhausted\",\"about\":\"[^/]*/([^\"]*)")
                        .matcher(cluster.node(1).command("xmpp", "alarms", "--json"))
                        .results()
                        .forEach(alarm -> alarms.add(alarm.group(1)));
            }
            LockSupport.parkNanos(TURN_PAUSE.toNanos());
        }
        for (Future<?> visit : visits) {
            visit.get();
        }
        System.out.println("measured: seed " + SEED + ", " + (turn - 1) + " bystander turns, the slowest took "
                + bystanders.slowestChat().toMillis() + " ms; alarms for the budgets " + alarms);

        if (ABUSES.isEmpty()) {
            assertTrue(alarms.size() > 1, "the visitors reached several limits, and alarms said so: " + alarms);
        }

        // A link to a server that answers stays open for ten idle minutes, unless the operator refuses that server.
        // This also ends its streams, whose buffered messages would otherwise arrive after the offline user has read.
        cluster.node(1).command("xmpp", "federation", "deny", RemoteAbuses.DOMAIN);
        // That user stays connected, because the visitors' messages can follow the last one of the bystanders.
        closing.add(bystanders.readOfflineMessages());
        // An account keeps its data until it is deleted. Guests expire, which deleting them anticipates.
        HostileVisitor.ACCOUNTS.forEach(this::deleteUser);
        HostileVisitor.GUESTS.forEach(this::deleteUser);
        cluster.node(1).tryCommand("xmpp", "room", "destroy", RemoteAbuses.ROOM, "--force");
        cluster.node(1).command("space", "set", LINK_CALL_ID, "--new-link");
        // The bridge's connection remembers its senders' sequence numbers, so the sessions' memory is compared after a
        // restart.
        Map<String, Double> otherBudgets = new TreeMap<>(budgetsBefore);
        otherBudgets.replaceAll((name, used) -> name.contains("\"session-memory\"") ? Double.POSITIVE_INFINITY : used);
        awaitBaseline(otherBudgets, heapsBefore);
        // The first measurement has run on cold nodes, and would make every slowdown look smaller.
        measureUndisturbed(bystanders, features, 100_000)
                .forEach((operation, micros) -> usual.merge(operation, micros, Math::min));
        printSlowdowns(usual, delaysByAbuse);
        bridge.kill();
        bridge.start();
        awaitBaseline(budgetsBefore, heapsBefore);
        for (int i = 0; i < cluster.nodes().size(); i++) {
            NodeProcess node = cluster.nodes().get(i);
            List<String> lines = node.logged("");
            List<String> added = lines.subList(linesBefore.get(i), lines.size());
            assertEquals(
                    List.of(),
                    added.stream()
                            .filter(Pattern.compile("(?i)fenced|OutOf\\w*Memory| ERROR |^\\s+at ")
                                    .asPredicate())
                            .limit(20)
                            .toList(),
                    node + " neither fenced nor failed");
            assertTrue(
                    added.size() < MAX_LOG_LINES_PER_ROUND * Math.max(1, ROUNDS),
                    node + " logged " + added.size() + " lines");
        }
    }

    /** Returns the median delays without any abuse, in microseconds. The first turn makes the messages unique. */
    private static Map<String, Long> measureUndisturbed(
            Bystanders bystanders, BystanderFeatures features, int firstTurn) throws Exception {
        Delays delays = new Delays();
        for (int turn = firstTurn; turn <= firstTurn + (BENCHMARK ? 20 : 2); turn++) {
            long start = System.nanoTime();
            bystanders.chat(turn + 300_000);
            delays.add("message", start);
            features.use(turn, delays);
            LockSupport.parkNanos(TURN_PAUSE.toNanos());
        }
        return delays.medians();
    }

    /** Prints the median delay of each operation during each abuse, as a multiple of its usual value. */
    private static void printSlowdowns(Map<String, Long> usual, Map<String, Delays> delaysByAbuse) {
        System.out.println("measured: median delays in microseconds are usually " + usual);
        delaysByAbuse.forEach((abuse, delays) -> {
            Map<String, String> factors = new TreeMap<>();
            delays.medians()
                    .forEach((operation, micros) ->
                            factors.put(operation, "%.1f".formatted((double) micros / usual.get(operation))));
            System.out.println("measured: " + abuse + " multiplied them by " + factors);
        });
    }

    private void formCluster() throws IOException {
        cluster = closing.add(ProcessCluster.onLoopback());
        serverPort =
                Ports.free(1, cluster.nodes().stream().map(NodeProcess::address).toList());
        for (NodeProcess node : cluster.nodes()) {
            node.java("-Xmx256m");
            // Without TLS, the visitors spend the processors on filling the nodes instead of on encryption.
            node.configure("trestle.clients.plain-on-loopback = true\ntrestle.listen.server = " + serverPort + "\n"
                    + (ROUNDS == 0 ? "" : "trestle.cluster { election = 300 ms, lease = 2 s, submit = 5 s }"));
        }
        cluster.form();
        cluster.node(1).command("xmpp", "multi_domain", "add", HostileVisitor.ANONYMOUS_DOMAIN);
        cluster.node(1).command("xmpp", "anonymous", "enable", HostileVisitor.ANONYMOUS_DOMAIN);
        // The limits must hold even if the operator has opened everything. By default, routing refuses most abuses.
        cluster.node(1).command("xmpp", "reach", "open", HostileVisitor.ANONYMOUS_DOMAIN, "all");
        cluster.node(1).command("xmpp", "reach", "open", "guests", "all");
        cluster.node(1)
                .commandWithInput(
                        HostileVisitor.PASSWORD + "\n",
                        "xmpp",
                        "user",
                        "add",
                        "admin@" + ProcessCluster.DOMAIN,
                        "--admin",
                        "--password-file",
                        "-");
    }

    /** Adds a call bridge, a gateway, Jitsi Meet, spaces for the visitors, a hostile server, and a server that accepts connections but never answers. */
    private BystanderFeatures addFeatures() throws Exception {
        NodeProcess first = cluster.node(1);
        bridge = closing.add(new BridgeProcess(first, "calls", "trestle.bridge.media = mesh", List.of()));
        bridge.start();
        first.command("space", "add", "Visitors", "--call-id", FeatureAbuses.CALL_ID, "--passcode", "none");
        first.command("space", "add", "Link", "--call-id", LINK_CALL_ID, "--passcode", "none");
        first.commandWithInput(
                HostileVisitor.PASSWORD + "\n",
                "xmpp",
                "component",
                "add",
                ServiceAbuses.GATEWAY,
                "--secret-file",
                "-");
        first.command("xmpp", "component", "grant", ServiceAbuses.GATEWAY, "roster", "message");
        focusPassword = find(
                "focus@\\S+ has the password (\\S+)",
                first.command("xmpp", "jitsi", "enable", ServiceAbuses.JITSI_DOMAIN));
        ServerSocket silent = closing.add(new ServerSocket(0, 1024, InetAddress.getByName("127.0.0.1")));
        first.command(
                "xmpp",
                "federation",
                "allow",
                FeatureAbuses.SILENT_DOMAIN,
                "--route",
                "127.0.0.1:" + silent.getLocalPort());
        closing.add(new MockRemoteServer(first, RemoteAbuses.DOMAIN, ignored -> {}));
        first.command("xmpp", "federation", "limit", "queue-seconds", "10");
        first.command("xmpp", "federation", "mode", "allow-list");
        BystanderFeatures features = new BystanderFeatures(cluster, serverPort, closing);
        bridge.awaitReady();
        return features;
    }

    /** These guests belong to no space. They are accounts with an expiry time, which XEP-0133 creates. */
    private void addHostileUsers() throws IOException {
        HostileVisitor.ACCOUNTS.forEach(name -> cluster.addUser(name, HostileVisitor.PASSWORD));
        cluster.addUser(HostileVisitor.ACCOMPLICE, HostileVisitor.PASSWORD);
        try (RawClient admin = RawClient.tls(cluster.node(1), "127.0.0.1")) {
            admin.login(ProcessCluster.DOMAIN, "admin", HostileVisitor.PASSWORD);
            String command = "<iq type='set' id='add' to='" + ProcessCluster.DOMAIN + "'><command "
                    + "xmlns='http://jabber.org/protocol/commands' node='http://jabber.org/protocol/admin#add-user'";
            for (String name : HostileVisitor.GUESTS) {
                admin.write(command + "/></iq>");
                String session = RawClient.attribute(admin.await("(?s)<iq.*?</iq>"), "sessionid");
                admin.write(command + " sessionid='" + session + "'><x xmlns='jabber:x:data' type='submit'>"
                        + field("accountjid", name + "@" + ProcessCluster.DOMAIN)
                        + field("password", HostileVisitor.PASSWORD)
                        + field("password-verify", HostileVisitor.PASSWORD)
                        + field("x-expiry", "86400") + "</x></command></iq>");
                assertEquals("completed", RawClient.attribute(admin.await("(?s)<iq.*?</iq>"), "status"));
            }
        }
    }

    /** Obtains many guest accounts with one join link. Replacing the link deletes them. */
    private void addLinkGuests() throws IOException {
        NodeProcess node = cluster.node(1);
        String secret = find("secret=([\\w.~-]+)", node.command("space", "show", LINK_CALL_ID));
        WebApi api = new WebApi(node, Bystanders.OPERATOR, Bystanders.OPERATOR_PASSWORD);
        for (int i = 0; i < LINK_GUESTS; i++) {
            String admission = api.post(
                    "/api/join", "application/x-www-form-urlencoded", "call=" + LINK_CALL_ID + "&secret=" + secret);
            linkGuests.add(new HostileVisitor.LinkGuest(
                    find("\"user\":\"([^@\"]+)", admission), find("\"password\":\"([^\"]+)", admission)));
        }
        // Visitors ignore refusals, so they would not notice credentials that never work.
        try (RawClient guest = RawClient.tls(node, "127.0.0.1")) {
            guest.login(
                    ProcessCluster.DOMAIN,
                    linkGuests.get(0).name(),
                    linkGuests.get(0).password());
        }
    }

    private static String find(String regex, String text) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        assertTrue(matcher.find(), text);
        return matcher.group(1);
    }

    private static String field(String name, String value) {
        return "<field var='" + name + "'><value>" + value + "</value></field>";
    }

    private void deleteUser(String name) {
        cluster.node(1).command("xmpp", "user", "del", name + "@" + ProcessCluster.DOMAIN);
    }

    private static List<Visit> plan() {
        Random random = new Random(SEED);
        List<Visit> visits = new ArrayList<>();
        int rotation = random.nextInt(IDENTITY_ROTATIONS);
        List<Abuse> abuses = ABUSES.isEmpty()
                ? List.of(Abuse.values())
                : Stream.of(ABUSES.split(",")).map(Abuse::valueOf).toList();
        for (Abuse abuse : abuses) {
            List<Identity> identities = abuse.identities();
            for (int i = 0; i < Math.max(1, ROUNDS * identities.size()); i++) {
                visits.add(new Visit(abuse, identities.get(rotation++ % identities.size()), random.nextLong()));
            }
        }
        Collections.shuffle(visits, random);
        return visits;
    }

    /** The visitor holds its connections for the whole duration of the visit, even if it finishes early. */
    private void run(Visit visit, HostileVisitor.Site site) {
        if (CONCURRENT_VISITORS == 1) {
            currentAbuse = visit.abuse().name();
        }
        HostileVisitor visitor = new HostileVisitor(visit.identity(), site, visit.seed());
        CompletableFuture<Void> end = CompletableFuture.runAsync(
                visitor::close,
                CompletableFuture.delayedExecutor(VISIT.toMillis(), TimeUnit.MILLISECONDS, Runnable::run));
        System.out.println(visit + " starts");
        long nodesBefore = nodesCpuMillis();
        long testBefore = cpuMillis(ProcessHandle.current());
        visit.abuse().run(visitor);
        end.join();
        System.out.printf(
                "%s completed %d steps; meanwhile the nodes used %d ms of processor time, and this test %d ms%n",
                visit,
                visitor.completedSteps(),
                nodesCpuMillis() - nodesBefore,
                cpuMillis(ProcessHandle.current()) - testBefore);
    }

    private long nodesCpuMillis() {
        return cluster.nodes().stream()
                .flatMap(node -> ProcessHandle.of(node.pid()).stream())
                .mapToLong(HostileClientsIT::cpuMillis)
                .sum();
    }

    private static long cpuMillis(ProcessHandle process) {
        return process.info().totalCpuDuration().orElseThrow().toMillis();
    }

    private void awaitBaseline(Map<String, Double> budgetsBefore, List<Long> heapsBefore) throws Exception {
        long deadline = System.nanoTime() + RECOVERY_TIMEOUT.toNanos();
        List<String> excess;
        int polls = 0;
        do {
            LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
            excess = excessBudgets(budgetsBefore);
            if (!excess.isEmpty() && ++polls % 20 == 0) {
                System.out.println("still above the baseline: " + excess);
            }
            if (excess.isEmpty()) {
                excess = excessHeaps(heapsBefore);
            }
        } while (!excess.isEmpty() && System.nanoTime() < deadline);
        assertEquals(List.of(), excess, "everything returns to its baseline");
    }

    private List<String> excessBudgets(Map<String, Double> before) throws IOException {
        List<String> excess = new ArrayList<>();
        budgets().forEach((name, used) -> {
            double baseline = before.getOrDefault(name, 0.0);
            // A count may include the connection that reads the metrics.
            long tolerance = countsBytes(name) ? STATE_TOLERANCE_BYTES : 2;
            if (used > baseline + tolerance) {
                excess.add(name + " is " + used + " and was " + baseline);
            }
        });
        return excess;
    }

    private static boolean countsBytes(String sample) {
        return Capabilities.budgets().stream()
                .anyMatch(resource ->
                        resource.unit() == LimitedResource.Unit.BYTES && sample.contains('"' + resource.id() + '"'));
    }

    private List<String> excessHeaps(List<Long> before) throws Exception {
        List<Long> after = heaps();
        System.out.println("measured: live heap in bytes was " + before + " and is " + after);
        return IntStream.range(0, after.size())
                .filter(i -> after.get(i) > before.get(i) + HEAP_TOLERANCE_BYTES)
                .mapToObj(i ->
                        "the heap of " + cluster.nodes().get(i) + " is " + after.get(i) + " and was " + before.get(i))
                .toList();
    }

    /** Returns the use of every budget on every node. */
    private Map<String, Double> budgets() throws IOException {
        Map<String, Double> used = new TreeMap<>();
        for (NodeProcess node : cluster.nodes()) {
            new WebApi(node, Bystanders.OPERATOR, Bystanders.OPERATOR_PASSWORD)
                    .metrics()
                    .forEach((sample, value) -> {
                        // The store is on disk, where it keeps the archives of the bystanders and a record of
                        // deletions.
                        if (sample.startsWith("budget_used") && !sample.contains("\"store\"")) {
                            used.put(node + " " + sample, value);
                        }
                    });
        }
        return used;
    }

    /** Returns the size of the live objects of each node. The histogram runs a full collection and ends with the total. */
    private List<Long> heaps() throws Exception {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        List<Long> heaps = new ArrayList<>();
        for (NodeProcess node : cluster.nodes()) {
            String histogram = Shell.run(jcmd, Long.toString(node.pid()), "GC.class_histogram")
                    .strip();
            heaps.add(Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)));
        }
        return heaps;
    }
}
