package org.trestle.deploy.bridge;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Kills the leader or another node, or all nodes of its site, with SIGKILL, and prints a timeline. Meanwhile, bridges exchange stanzas and users
 * send direct and room messages. Two components that know only XEP-0114 exchange stanzas through a connector.
 */
final class FailoverDemo {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long SEND_INTERVAL_MILLIS = 20;
    /** Connections per bridge: one is active, and one stands by on another node. */
    private static final int CONNECTIONS = 2;

    private final Arguments arguments;
    private final List<Path> directories;
    /** The site of each directory's node, or an empty list for a cluster without sites. */
    private final List<String> sites;

    private final ConcurrentLinkedQueue<Event> events = new ConcurrentLinkedQueue<>();
    private final OperatorWriteSimulator writes;
    private volatile long killed;

    FailoverDemo(Arguments arguments) {
        this.arguments = arguments;
        directories = arguments.directories();
        sites = arguments.values().containsKey("sites")
                ? List.of(arguments.required("sites").split(",", -1))
                : List.of();
        writes = new OperatorWriteSimulator(directories, Duration.ofMillis(50));
    }

    /** A line of the timeline. */
    private record Event(long millis, String text) {}

    /** Returns true if all bridges resumed their exchange and nothing was lost. */
    boolean run() throws IOException, InterruptedException {
        try (BridgeTrafficGenerator traffic =
                        new BridgeTrafficGenerator(arguments.secrets(), arguments.nodes(), CONNECTIONS, this::event);
                UserTrafficGenerator users = new UserTrafficGenerator(
                        arguments.secrets("people"),
                        arguments.required("room"),
                        arguments.addresses("clients"),
                        this::event);
                PlainComponentTraffic plain = new PlainComponentTraffic(arguments.secrets("plain"), null)) {
            plain.start(arguments.addresses("connector").get(0), SEND_INTERVAL_MILLIS);
            users.connect();
            traffic.connect();
            if (!await(() -> users.isFullyConnected() && traffic.isFullyConnected())) {
                System.out.println(
                        "FAILURE: not all users and call bridges could log in; check that the cluster is running");
                return false;
            }
            // An acknowledgement also covers the user's join, without which it would miss the first room messages.
            long connected = System.nanoTime();
            users.requestAcknowledgements(connected);
            if (!await(() -> users.isAcknowledgedSince(connected))) {
                System.out.println("FAILURE: not all users could join the room; check that the cluster has a quorum");
                return false;
            }
            users.resetCounts();
            users.send(SEND_INTERVAL_MILLIS);
            traffic.send(SEND_INTERVAL_MILLIS);
            traffic.exchanges().forEach(exchange -> exchange.mark(0));
            if (!await(() -> exchanging(traffic))) {
                System.out.println(
                        "FAILURE: the call bridges cannot exchange stanzas; check that the cluster is running");
                return false;
            }
            writes.start();
            pause(2000);
            SelfReportedRaftLeader before = leader(null);
            if (before == null) {
                System.out.println("FAILURE: the cluster has no leader");
                return false;
            }
            return kill(traffic, users, plain, before);
        }
    }

    private boolean kill(
            BridgeTrafficGenerator traffic,
            UserTrafficGenerator users,
            PlainComponentTraffic plain,
            SelfReportedRaftLeader before)
            throws IOException, InterruptedException {
        boolean isLeader = !arguments.values().getOrDefault("victim", "leader").equals("other");
        int leaderIndex = directories.indexOf(before.directory());
        int victim = IntStream.range(0, directories.size())
                .map(offset -> (leaderIndex + offset) % directories.size())
                .filter(node -> sharesSite(node, leaderIndex) == isLeader)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("all nodes are in the leader's site"));
        List<Path> victims = IntStream.range(0, directories.size())
                .filter(node -> sharesSite(node, victim))
                .mapToObj(directories::get)
                .toList();
        List<ProcessHandle> processes = new ArrayList<>();
        for (Path directory : victims) {
            processes.add(process(directory));
        }
        plain.takeLongestPauseMillis();
        killed = System.nanoTime();
        processes.forEach(ProcessHandle::destroyForcibly);
        traffic.exchanges().forEach(exchange -> exchange.mark(killed));
        SelfReportedRaftLeader[] after = new SelfReportedRaftLeader[1];
        long[] elected = new long[1];
        boolean found = await(() -> {
            after[0] = leader(isLeader ? before : null);
            elected[0] = System.nanoTime();
            return after[0] != null;
        });
        boolean recovered = await(() -> exchanging(traffic)) && await(users::isFullyConnected);
        pause(1000);
        traffic.stopSending();
        users.stopSending();
        plain.stopSending();
        writes.stop();
        pause(1500);
        boolean delivered = new DeliveryWait(FailoverDemo::pause, System.out)
                .untilNone(() ->
                        all(traffic, users).mapToLong(NumberedStanzaFlow::lost).sum() + plain.undelivered());
        String names =
                victims.stream().map(each -> String.valueOf(each.getFileName())).collect(Collectors.joining(" and "));
        String role = isLeader ? "the leader of term " + before.term() : "a follower; the leader is " + before.node();
        if (!sites.isEmpty()) {
            role = "the whole site " + sites.get(victim) + "; the leader of term " + before.term() + " is "
                    + before.node();
        }
        events.add(new Event(0, "kill -9 " + names + ", " + role));

        boolean consistent = print(traffic, users, found ? after[0] : null, elected[0], recovered);
        boolean plainIntact = print(plain);
        String picture = arguments.values().get("picture");
        if (picture != null && isLeader && after[0] != null && recovered) {
            FailoverTimeline timeline = new FailoverTimeline(killed, before.node(), elected[0], after[0].node());
            Files.writeString(
                    Path.of(picture), timeline.draw(traffic.exchanges()).svg());
        }
        boolean exactlyOnce = Stream.of(traffic.exchanges(), users.direct(), users.inRoom())
                .allMatch(kind -> NumberedStanzaFlow.sum(kind).isExactlyOnce());
        if (!delivered) {
            System.out.println("FAILURE: some stanzas are not yet delivered, and none has arrived for "
                    + DeliveryWait.PATIENCE.toSeconds() + " s; check the nodes' logs, and the load of this host");
        } else if (!exactlyOnce) {
            System.out.println("FAILURE: not every stanza was delivered exactly once and in order");
        }
        if (!consistent) {
            System.out.println(
                    "FAILURE: an acknowledged command was lost, or the nodes' states could not be verified as identical");
        }
        return found && recovered && exactlyOnce && consistent && plainIntact;
    }

    /** Prints what the components behind the connector have noticed. Returns whether that was only a pause. */
    private static boolean print(PlainComponentTraffic plain) {
        boolean delivered = plain.delivery().getAsBoolean();
        List<String> problems = plain.problems();
        String subject = "plain XEP-0114 components behind a connector: ";
        if (!delivered || !problems.isEmpty()) {
            System.out.println("FAILURE: " + subject + plain);
            problems.forEach(problem -> System.out.println("  " + problem));
            return false;
        }
        System.out.println(subject + "never disconnected; all " + plain.sent()
                + " messages, presence stanzas and IQs arrived once and in order; longest pause "
                + plain.takeLongestPauseMillis() + " ms");
        return true;
    }

    /** Without sites, each node counts as a site of its own. */
    private boolean sharesSite(int node, int other) {
        return sites.isEmpty() ? node == other : sites.get(node).equals(sites.get(other));
    }

    private static ProcessHandle process(Path directory) throws IOException {
        long pid = Long.parseLong(Files.readString(directory.resolve("pid")).trim());
        return ProcessHandle.of(pid)
                .orElseThrow(() -> new IllegalArgumentException(
                        "process " + pid + " of the node in " + directory + " is not running"));
    }

    /** Prints the report. Returns whether every acknowledged command survived and all nodes have the same state. */
    private boolean print(
            BridgeTrafficGenerator traffic,
            UserTrafficGenerator users,
            @Nullable SelfReportedRaftLeader after,
            long elected,
            boolean recovered) {

        if (after != null) {
            events.add(new Event(millis(elected), after.node() + " is the leader of term " + after.term()));
        }
        long last = 0;
        for (NumberedStanzaFlow exchange : traffic.exchanges()) {
            last = Math.max(last, exchange.firstAfterMark());
        }
        if (recovered) {
            events.add(new Event(millis(last), "traffic between all call bridges has resumed"));
        }
        events.stream()
                .sorted(Comparator.comparingLong(Event::millis))
                .forEach(event -> System.out.printf("%7d ms  %s%n", event.millis(), event.text()));
        if (!recovered) {
            System.out.println("traffic between the call bridges did not fully resume within 30 s");
        }
        NumberedStanzaFlow.Totals bridges = NumberedStanzaFlow.sum(traffic.exchanges());
        NumberedStanzaFlow.Totals userTotals = NumberedStanzaFlow.sum(users.exchanges());
        long resent = traffic.bridges().values().stream()
                .mapToLong(SimulatedCallBridge::resentCount)
                .sum();
        long duplicates = traffic.bridges().values().stream()
                .mapToLong(SimulatedCallBridge::duplicateCount)
                .sum();
        System.out.println("between call bridges: " + bridges.describe());
        System.out.println("  unacknowledged stanzas resent on the other connection: " + resent
                + "; duplicates detected by ID: " + duplicates);
        System.out.println(
                "direct messages: " + NumberedStanzaFlow.sum(users.direct()).describe());
        System.out.println(
                "room messages: " + NumberedStanzaFlow.sum(users.inRoom()).describe());
        all(traffic, users)
                .filter(exchange -> exchange.lost() > 0)
                .forEach(exchange -> System.out.println("  not yet delivered from " + exchange.lostNumbers()));
        all(traffic, users)
                .filter(exchange -> exchange.outOfOrder() > 0)
                .forEach(exchange -> System.out.println("  reordered or duplicated from " + exchange.lastDisorder()));
        System.out.printf(
                "new logins instead of session resumptions: %d; room departure notifications: %d%n",
                users.newLogins(), users.left());
        int lostWrites = writes.lost();
        int[] differences = {-1};
        await(() -> (differences[0] = writes.differences()) >= 0);
        System.out.printf(
                "commands: acknowledged %d, lost %d; nodes whose state differs: %d%n",
                writes.count(), lostWrites, differences[0]);
        writes.clean();
        System.out.printf(
                "result leader_ms=%d exchange_ms=%d sent=%d delivered=%d returned=%d lost=%d sent_again=%d known_again=%d disordered=%d people_sent=%d people_returned=%d people_lost=%d people_disordered=%d people_anew=%d people_left=%d commands=%d commands_lost=%d differences=%d%n",
                after == null ? -1 : millis(elected),
                recovered ? millis(last) : -1,
                bridges.sent(),
                bridges.delivered(),
                bridges.returned(),
                bridges.lost(),
                resent,
                duplicates,
                bridges.outOfOrder(),
                userTotals.sent(),
                userTotals.returned(),
                userTotals.lost(),
                userTotals.outOfOrder(),
                users.newLogins(),
                users.left(),
                writes.count(),
                lostWrites,
                differences[0]);
        return lostWrites == 0 && differences[0] == 0;
    }

    private static Stream<NumberedStanzaFlow> all(BridgeTrafficGenerator traffic, UserTrafficGenerator users) {
        return Stream.concat(traffic.exchanges().stream(), users.exchanges().stream());
    }

    private void event(String text) {
        long at = killed;
        if (at != 0) {
            events.add(new Event(millis(System.nanoTime()), text));
        }
    }

    private long millis(long nanos) {
        return Math.round((nanos - killed) / 1e6);
    }

    private static boolean exchanging(BridgeTrafficGenerator traffic) {
        return traffic.exchanges().stream().allMatch(exchange -> exchange.firstAfterMark() != 0);
    }

    private @Nullable SelfReportedRaftLeader leader(@Nullable SelfReportedRaftLeader except) {
        for (Path directory : directories) {
            if (except == null || !directory.equals(except.directory())) {
                SelfReportedRaftLeader leader = SelfReportedRaftLeader.query(directory);
                if (leader != null) {
                    return leader;
                }
            }
        }
        return null;
    }

    private interface Condition {
        boolean holds();
    }

    private static boolean await(Condition condition) {
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        while (!condition.holds()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            pause(5);
        }
        return true;
    }

    private static void pause(long millis) {
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        for (long left = until - System.nanoTime(); left > 0; left = until - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }
}
