package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jivesoftware.smack.filter.MessageWithBodiesFilter;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.StanzaBuilder;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.cluster.api.Cluster;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.clients.LineSender.Library;
import org.trestle.deploy.clients.LineSender.Server;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RestartTraffic;
import org.trestle.deploy.support.client.TestClient;
import org.trestle.deploy.upgrade.ReleasedBuild;

/**
 * Checks the delivery guarantee with unmodified client libraries. Each sends a batch and exits, to Prosody and to three nodes with the
 * default timeouts. Those that resume then chat through a drain, a kill and a power loss of their node, and one floods a room during
 * the kill. Another test lets them chat through a rolling upgrade.
 */
@Tag("system")
@Tag("alone")
final class ClientLibrariesIT {
    private static final String READER = "reader@" + ProcessCluster.DOMAIN;
    private static final String ROOM = "flooded@conference." + ProcessCluster.DOMAIN;
    private static final int BATCH = 2000;

    /** More than a session's queue of unacknowledged stanzas holds. */
    private static final int FLOOD = 8000;

    private static final int MESSAGES_AROUND_FAULT = 30;
    private static final long SEND_INTERVAL_MILLIS = 50;

    /** Nothing announces that Prosody has discarded the rest of a batch. */
    private static final Duration PROSODY_DELIVERY_TIME = Duration.ofSeconds(10);

    private final TestResources closing = new TestResources();
    private final ScheduledExecutorService traffic = Executors.newSingleThreadScheduledExecutor();
    private final Map<String, Queue<Integer>> arrivals = new ConcurrentHashMap<>();
    private final Map<Library, List<String>> cells = new EnumMap<>(Library.class);
    private volatile boolean echoes;
    private Namespaces network;
    private ProcessCluster cluster;
    private TestClient reader;

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        traffic.shutdownNow();
        closing.close();
    }

    @Test
    @Timeout(900)
    void nothingIsLost() throws Throwable {
        Programs.need("prosody", "prosodyctl", "openssl", "nft");
        LineSender.prepare(directory);
        sendBatchesToProsody();
        startCluster(NodeProcess.DISTRIBUTION);
        sendBatchesToCluster();

        echoes = true;
        NodeProcess node = cluster.node(1);
        chatThrough("drain", () -> RestartTraffic.drain(node));
        node.command("node", "undrain");
        cluster.awaitHealthy();
        chatAndFloodThroughKill();
        node.start();
        cluster.awaitHealthy();
        chatThrough("power", this::cutPower);
        printResults();
    }

    /**
     * The sessions begin with the last release, whose node gets an upgraded standby. They then move to that node, and the feature
     * level rises while they chat.
     */
    @Test
    @Timeout(900)
    void aRollingUpgradeFromTheLastReleaseKeepsEverySession() throws Throwable {
        LineSender.prepare(directory);
        startCluster(ReleasedBuild.LAST.distribution());
        echoes = true;
        List<LineSender> senders = startResumingSenders("upgrade");

        chatDuring(senders, () -> {
            upgrade(cluster.node(2));
            upgrade(cluster.node(1));
            awaitResumptions(senders);
        });
        // The recipient cannot resume, so it changes its node while no message is in flight.
        senders.forEach(sender -> awaitLast(sender, "returned", () -> sender.numbers("received")));
        reader.close();
        reader = closing.add(listen(Server.of(cluster.node(1))));
        chatDuring(senders, () -> {
            upgrade(cluster.node(3));
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> cluster.status(cluster.node(2)),
                    () -> cluster.status(cluster.node(2)).contains("Feature level: " + Cluster.CURRENT_LEVEL + "\n"));
        });

        for (LineSender sender : senders) {
            awaitLast(sender, "returned", () -> sender.numbers("received"));
            List<Integer> arrived = arrived(sender);
            System.out.printf(
                    "measured: %s: %d of %d, %d repeated%n",
                    sender.library.title,
                    arrived.stream().distinct().count(),
                    sender.sent(),
                    arrived.size() - arrived.stream().distinct().count());
            assertEquals(1, sender.logins(), sender::toString);
            assertEquals(arrived, sender.numbers("received"), sender::toString);
            assertComplete(sender, "sent", () -> arrived);
        }
    }

    private void upgrade(NodeProcess node) throws Exception {
        RestartTraffic.drain(node);
        node.stop();
        node.useDistribution(NodeProcess.DISTRIBUTION);
        node.start();
        node.awaitConsole();
        cluster.awaitHealthy();
    }

    private void sendBatchesToProsody() throws Exception {
        int port = Ports.free(2, List.of("127.0.0.1"));
        Server server = new Server("127.0.0.1", port, port + 1);
        startProsody(server);
        try (TestClient recipient = listen(server)) {
            for (Library library : Library.values()) {
                LineSender sender = closing.add(new LineSender(
                        library, user("prosody", library), recipient.bare().toString(), List.of(server), directory));
                sendBatch(sender);
                long deadline = System.nanoTime() + PROSODY_DELIVERY_TIME.toNanos();
                Await.untilTrue(
                        Await.TIMEOUT,
                        sender::toString,
                        () -> arrived(sender).size() >= BATCH || System.nanoTime() - deadline > 0);
                record(library, arrived(sender).size(), BATCH);
            }
        }
    }

    private void startProsody(Server server) throws Exception {
        String files = directory + "/" + ProcessCluster.DOMAIN;
        Shell.run(
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-subj",
                "/CN=" + ProcessCluster.DOMAIN,
                "-keyout",
                files + ".key",
                "-out",
                files + ".crt");
        String config = Files.writeString(directory.resolve("prosody.cfg.lua"), """
                run_as_root = true
                data_path = "%1$s"
                certificates = "%1$s"
                https_ssl = { certificate = "%2$s.crt", key = "%2$s.key" }
                log = { warn = "*console" }
                interfaces = { "127.0.0.1" }
                c2s_ports = { %3$d }
                http_ports = { }
                https_ports = { %4$d }
                http_default_host = "%5$s"
                modules_enabled = { "roster", "saslauth", "tls", "disco", "ping", "smacks", "websocket" }
                modules_disabled = { "s2s" }
                VirtualHost "%5$s"
                """.formatted(
                                directory, files, server.clientPort(), server.webPort(), ProcessCluster.DOMAIN))
                .toString();
        List<String> users = new ArrayList<>(List.of("reader"));
        for (Library library : Library.values()) {
            users.add(user("prosody", library));
        }
        for (String user : users) {
            Shell.run("prosodyctl", "--config", config, "register", user, ProcessCluster.DOMAIN, LineSender.PASSWORD);
        }
        ServerProcess prosody = new ServerProcess();
        prosody.start(new ProcessBuilder("prosody", "--config", config, "-F"), directory.resolve("prosody.log"));
        closing.<AutoCloseable>add(prosody::stop);
        prosody.awaitPort(new InetSocketAddress(server.host(), server.clientPort()));
    }

    private void startCluster(Path distribution) throws Exception {
        network = closing.add(Namespaces.open());
        cluster = closing.add(
                ProcessCluster.of(5222, network::address, network::wrapper).withDefaultTimeouts());
        cluster.nodes().forEach(node -> node.useDistribution(distribution));
        cluster.form();
        cluster.addUser("reader", LineSender.PASSWORD);
        reader = closing.add(listen(Server.of(cluster.node(3))));
    }

    /** Logs in the recipient of all messages. */
    private TestClient listen(Server server) throws Exception {
        TestClient client = TestClient.login(
                new InetSocketAddress(server.host(), server.clientPort()),
                ProcessCluster.DOMAIN,
                "reader",
                LineSender.PASSWORD);
        client.connection()
                .addSyncStanzaListener(
                        stanza -> {
                            Message message = (Message) stanza;
                            boolean isFromRoom = message.getType() == Message.Type.groupchat;
                            CharSequence user = isFromRoom
                                    ? message.getFrom().getResourceOrEmpty()
                                    : message.getFrom().getLocalpartOrThrow();
                            arrivalsOf(user.toString()).add(LineSender.numberOf(message.getBody()));
                            if (echoes && message.getType() == Message.Type.chat) {
                                client.connection()
                                        .sendStanza(StanzaBuilder.buildMessage()
                                                .to(message.getFrom())
                                                .ofType(Message.Type.chat)
                                                .setBody(message.getBody())
                                                .build());
                            }
                        },
                        MessageWithBodiesFilter.INSTANCE);
        return client;
    }

    private void sendBatchesToCluster() throws Exception {
        for (Library library : Library.values()) {
            LineSender sender = start("batch", library, READER, 1);
            sendBatch(sender);
            assertComplete(sender, "sent", () -> arrived(sender));
            record(library, arrived(sender).size(), BATCH);
        }
    }

    private void sendBatch(LineSender sender) throws Exception {
        awaitFirstMessage(sender);
        sender.send(BATCH - 1);
        sender.exit();
    }

    private void awaitFirstMessage(LineSender sender) {
        sender.send(1);
        awaitArrivals(sender, 1);
    }

    private void chatAndFloodThroughKill() throws Throwable {
        MultiUserChatManager.getInstanceFor(reader.connection())
                .getMultiUserChat(JidCreate.entityBareFrom(ROOM))
                .create(Resourcepart.from("reader"))
                .makeInstant();
        LineSender flooder = start("flood", Library.XMPP_JS, ROOM, 1, 2);
        awaitFirstMessage(flooder);
        chatThrough("kill", () -> {
            flooder.send(FLOOD);
            awaitArrivals(flooder, FLOOD / 2);
            cluster.node(1).kill();
        });
        Await.untilTrue(Await.TIMEOUT, () -> "resumes: " + flooder, flooder::hasResumed);
        assertBothDirections(flooder);
    }

    /** The host falls silent until its node is missed, and then answers its old connections with resets, as after a reboot. */
    private void cutPower() throws Exception {
        NodeProcess node = cluster.node(1);
        network.setLinkUp(1, false);
        node.kill();
        network.drop(1, false, "tcp flags & rst == 0");
        network.reject(1, node.clientPort());
        network.reject(1, node.sharedPort());
        Await.untilTrue(
                Await.TIMEOUT,
                () -> node + " is missed",
                () -> cluster.status(cluster.node(2)).contains("2 of 3 up"));
        network.setLinkUp(1, true);
    }

    private void chatThrough(String name, Executable fault) throws Throwable {
        List<LineSender> senders = startResumingSenders(name);
        Stream.of(Library.values())
                .filter(library -> !library.resumes())
                .forEach(library -> cells.get(library).add("Does not resume"));

        chatDuring(senders, () -> {
            fault.execute();
            awaitResumptions(senders);
        });

        for (LineSender sender : senders) {
            assertBothDirections(sender);
            record(sender.library, arrived(sender).size(), sender.sent());
        }
    }

    private List<LineSender> startResumingSenders(String phase) throws Exception {
        List<LineSender> senders = new ArrayList<>();
        for (Library library : Library.values()) {
            if (library.resumes()) {
                LineSender sender = start(phase, library, READER, 1, 2);
                awaitFirstMessage(sender);
                senders.add(sender);
            }
        }
        return senders;
    }

    private void chatDuring(List<LineSender> senders, Executable event) throws Throwable {
        Future<?> chat = traffic.scheduleWithFixedDelay(
                () -> senders.forEach(sender -> sender.send(1)), 0, SEND_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        senders.forEach(sender -> awaitArrivals(sender, MESSAGES_AROUND_FAULT));
        event.execute();
        chat.cancel(false);
        traffic.submit(() -> senders.forEach(sender -> sender.send(MESSAGES_AROUND_FAULT)))
                .get();
    }

    private static void awaitResumptions(List<LineSender> senders) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all resume: " + senders,
                () -> senders.stream().allMatch(LineSender::hasResumed));
    }

    private void assertBothDirections(LineSender sender) throws Exception {
        assertComplete(sender, "sent", () -> arrived(sender));
        assertComplete(sender, "returned", () -> sender.numbers("received"));
        assertEquals(arrived(sender), sender.numbers("received"), sender::toString);
        sender.exit();
    }

    /** Every message arrives once and in order. Only one that was neither acknowledged nor resent may be missing. */
    private static void assertComplete(LineSender sender, String direction, Supplier<List<Integer>> numbers) {
        awaitLast(sender, direction, numbers);
        List<Integer> actual = sender.library.keepsOrder()
                ? numbers.get()
                : numbers.get().stream().sorted().toList();
        List<Integer> abandoned = sender.numbers("abandoned");
        assertEquals(
                IntStream.range(0, sender.sent())
                        .filter(number -> !abandoned.contains(number) || actual.contains(number))
                        .boxed()
                        .toList(),
                actual,
                () -> direction + " messages of " + sender);
    }

    private static void awaitLast(LineSender sender, String direction, Supplier<List<Integer>> numbers) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> numbers.get().size() + " of " + sender.sent() + " " + direction + " messages have arrived: "
                        + sender,
                () -> numbers.get().contains(sender.sent() - 1));
    }

    private LineSender start(String phase, Library library, String recipient, int... nodes) throws Exception {
        String user = user(phase, library);
        cluster.addUser(user, LineSender.PASSWORD);
        List<Server> servers =
                IntStream.of(nodes).mapToObj(cluster::node).map(Server::of).toList();
        return closing.add(new LineSender(library, user, recipient, servers, directory));
    }

    private static String user(String phase, Library library) {
        return phase + "-" + library.title.toLowerCase(Locale.ROOT);
    }

    private Queue<Integer> arrivalsOf(String user) {
        return arrivals.computeIfAbsent(user, absent -> new ConcurrentLinkedQueue<>());
    }

    private List<Integer> arrived(LineSender sender) {
        return List.copyOf(arrivalsOf(sender.user));
    }

    private void awaitArrivals(LineSender sender, int count) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> count + " messages arrive from " + sender,
                () -> arrived(sender).size() >= count);
    }

    private void record(Library library, int arrived, int sent) {
        String cell = String.format(Locale.ROOT, "%,d of %,d", arrived, sent);
        cells.computeIfAbsent(library, absent -> new ArrayList<>()).add(cell);
        System.out.println("measured: " + library.title + " " + cells.get(library));
    }

    private void printResults() {
        StringBuilder table = new StringBuilder(
                "| Library | Batch to Prosody | Batch to Trestle | Drain | Kill | Power loss |\n|---|---|---|---|---|---|\n");
        cells.forEach((library, row) -> table.append("| " + library.title + " | " + String.join(" | ", row) + " |\n"));
        System.out.print(table);
    }
}
