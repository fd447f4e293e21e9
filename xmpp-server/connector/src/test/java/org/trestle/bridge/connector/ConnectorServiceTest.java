package org.trestle.bridge.connector;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.bridge.link.StreamFailure;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.StandbyAnswer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.ConfigurationException;

/** Runs a connector between real sockets. The test plays the program and the node. */
@Tag("slow")
@Tag("selection")
final class ConnectorServiceTest {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final String HEADER =
            "<stream:stream xmlns='jabber:component:accept' xmlns:stream='http://etherx.jabber.org/streams' ";

    @TempDir
    Path directory;

    private final List<Closeable> sockets = new ArrayList<>();
    private final ScheduledExecutorService heartbeats = Executors.newSingleThreadScheduledExecutor();
    private ServerSocket node;
    private String ports;
    private int componentPort;
    private int monitoringPort;
    private ConnectorService connector;

    private record Bridge(Socket program, Socket atNode) {
        void assertConnected() throws IOException {
            write(atNode, "<message from='bob@example.com' to='cb1.example.com' id='alive'/>");
            readUntil(program, "alive");
        }
    }

    @BeforeEach
    void start() throws Exception {
        node = listen();
        try (ServerSocket component = listen();
                ServerSocket client = listen();
                ServerSocket monitoring = listen()) {
            componentPort = component.getLocalPort();
            monitoringPort = monitoring.getLocalPort();
            ports = "component-port = %d, client-port = %d, monitoring.port = %d"
                    .formatted(componentPort, client.getLocalPort(), monitoringPort);
        }
        connector = new ConnectorService(config(""), directory);
        connector.start();
    }

    @AfterEach
    void stop() throws IOException {
        heartbeats.shutdownNow();
        for (Closeable socket : sockets) {
            socket.close();
        }
        if (connector != null) {
            connector.close();
        }
    }

    private ServerSocket listen() throws IOException {
        ServerSocket socket = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
        socket.setSoTimeout(TIMEOUT_MILLIS);
        sockets.add(socket);
        return socket;
    }

    private ConnectorConfig config(String options) throws IOException, ConfigurationException {
        String text =
                "trestle.connector { starttls = false, secrets = [\"cb1=secret\"], nodes = [\"127.0.0.1:%d\"], %s\n%s }"
                        .formatted(node.getLocalPort(), ports, options);
        return ConnectorConfig.read(ConfigFile.read(Files.writeString(directory.resolve("connector.conf"), text)));
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(UTF_8));
    }

    private static MatchResult readUntil(Socket socket, String pattern) throws IOException {
        socket.setSoTimeout(TIMEOUT_MILLIS);
        StringBuilder text = new StringBuilder();
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        while (!matcher.reset().find()) {
            int next = socket.getInputStream().read();
            assertTrue(next >= 0, text::toString);
            text.append((char) next);
        }
        return matcher;
    }

    private Socket handshake(String host, String name) throws IOException {
        return handshake(host, name, "secret");
    }

    private Socket handshake(String host, String name, String secret) throws IOException {
        Socket program = new Socket(host, componentPort);
        sockets.add(program);
        write(program, HEADER + "to='" + name + ".example.com'>");
        String id = readUntil(program, " id='(.*)'").group(1);
        write(program, "<handshake>" + ConnectorProtocol.handshake(id, secret) + "</handshake>");
        return program;
    }

    private Socket acceptAtNode() throws IOException {
        Socket atNode = node.accept();
        // The final stream error ends the link, so that the connector does not wait for acknowledgements when it stops.
        sockets.add(0, () -> {
            try {
                write(atNode, new StreamFailure("host-gone", "").xml());
            } catch (SocketException closed) {
                // The test or the connector has already ended this connection.
            }
        });
        sockets.add(atNode);
        return atNode;
    }

    /** Accepts the link as a node does, and sends heartbeats until the connection ends. */
    private void grantLease(Socket atNode) throws IOException {
        write(atNode, HEADER + "id='1'><handshake connector='1' lease='1' index='1'/>");
        heartbeats.scheduleWithFixedDelay(
                () -> {
                    try {
                        write(atNode, " ");
                    } catch (IOException ended) {
                        throw new UncheckedIOException(ended);
                    }
                },
                1,
                1,
                TimeUnit.SECONDS);
    }

    private Bridge connect(String host, String name) throws IOException {
        Bridge bridge = new Bridge(handshake(host, name), acceptAtNode());
        grantLease(bridge.atNode());
        readUntil(bridge.program(), "<handshake/>");
        return bridge;
    }

    private void assertServes(String path, String... parts) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", monitoringPort)) {
            write(socket, "GET " + path + " HTTP/1.1\r\n\r\n");
            String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
            assertTrue(Stream.of(parts).allMatch(response::contains), response);
        }
    }

    @Test
    void aReloadDisconnectsOnlyTheComponentWhoseSecretIsGone() throws Exception {
        Bridge first = connect("127.0.0.1", "cb1");
        readUntil(handshake("127.0.0.1", "cb2"), "host-unknown");
        connector.reload(config("secrets += \"cb2=secret\", listen = [\"127.0.0.2\"]"));
        Bridge second = connect("127.0.0.2", "cb2");
        assertThrows(ConnectException.class, () -> handshake("127.0.0.1", "cb2"));

        connector.reload(config(""));
        readUntil(second.program(), "not-authorized");
        first.assertConnected();
    }

    @Test
    void aReloadForARotationDisconnectsNobody() throws Exception {
        Bridge bridge = connect("127.0.0.1", "cb1");
        connector.reload(config("secrets = [\"cb1=new\", \"cb1=secret\"]"));
        bridge.assertConnected();
        connector.reload(config("secrets = [\"cb1=new\"]"));
        readUntil(bridge.program(), "not-authorized");
    }

    @ParameterizedTest
    @CsvSource({"new", "secret"})
    void theNodesLearnWhichSecretTheProgramHas(String secret) throws Exception {
        connector.reload(config("secrets = [\"cb1=new\", \"cb1=secret\"]"));
        handshake("127.0.0.1", "cb1", secret);
        Socket atNode = acceptAtNode();
        write(atNode, HEADER + "id='1'>");
        assertEquals(
                ConnectorProtocol.handshake("1", secret),
                readUntil(atNode, ">(\\w+)</handshake>").group(1));
    }

    /** A program cannot know that its stream has ended until it reads that, and may then close it in any way or not at all. */
    @ParameterizedTest
    @CsvSource({
        "switch, closes its stream",
        "switch, closes its socket",
        "switch, does nothing",
        "stop, closes its stream",
        "stop, closes its socket",
        "stop, does nothing"
    })
    void aStanzaThatCrossesTheEndOfItsStreamIsDelivered(String cause, String habit) throws Exception {
        Bridge bridge = connect("127.0.0.1", "cb1");
        CompletableFuture<Void> stopped = CompletableFuture.completedFuture(null);
        if (cause.equals("switch")) {
            write(bridge.atNode(), ConnectorProtocol.YIELD.toString());
        } else {
            stopped = CompletableFuture.runAsync(connector::close);
            connector = null;
        }
        CompletableFuture<String> received = CompletableFuture.supplyAsync(
                () -> acknowledgeUntilClosed(bridge.atNode()), task -> new Thread(task).start());

        readUntil(bridge.program(), "</stream:stream>");
        write(bridge.program(), "<message from='cb1.example.com' to='bob@example.com' id='crossing'/>");
        if (habit.equals("closes its stream")) {
            write(bridge.program(), "</stream:stream>");
        } else if (habit.equals("closes its socket")) {
            bridge.program().shutdownOutput();
        }

        assertEquals(-1, bridge.program().getInputStream().read());
        String atNode = received.get();
        assertTrue(atNode.contains("id='crossing'"), atNode);
        assertFalse(atNode.contains("</stream:stream>"), "the cluster would return the stanzas for the successor");
        stopped.get();
    }

    /** The larger backlog is more than the connector reads ahead, so a part of it is still in the socket. */
    @ParameterizedTest
    @CsvSource({"3", "3200"})
    void aLinkThatFailsReturnsEveryMessageOfItsProgram(int messages) throws Exception {
        Bridge bridge = connect("127.0.0.1", "cb1");
        for (int number = 0; number < messages; number++) {
            write(
                    bridge.program(),
                    "<message to='bob@example.com' id='m" + number + "'><body>" + "x".repeat(1000)
                            + "</body></message>");
        }
        readUntil(bridge.atNode(), "id='m2'");
        write(bridge.atNode(), new StreamFailure("host-gone", "").xml());
        bridge.atNode().shutdownOutput();

        String received = new String(bridge.program().getInputStream().readAllBytes(), UTF_8);
        bridge.atNode().close();
        List<MatchResult> errors = Pattern.compile("id='m(\\d+)' type='error'.*?</message>")
                .matcher(received)
                .results()
                .toList();
        assertEquals(
                IntStream.range(0, messages).boxed().toList(),
                errors.stream().map(each -> Integer.valueOf(each.group(1))).toList());
        assertTrue(errors.get(0).group().contains("may or may not"));
        assertEquals(messages == 3, errors.get(messages - 1).group().contains("may or may not"));
        assertTrue(received.endsWith("</stream:error></stream:stream>"));
    }

    /** Answers the link's requests for acknowledgements, and returns all that the link has sent. */
    private static String acknowledgeUntilClosed(Socket atNode) {
        StringBuilder text = new StringBuilder();
        Matcher request = Pattern.compile("id='(sequence-\\d+)'").matcher(text);
        try (atNode) {
            atNode.setSoTimeout(TIMEOUT_MILLIS);
            int answered = 0;
            for (int next; (next = atNode.getInputStream().read()) >= 0; ) {
                if (request.reset(text.append((char) next)).find(answered)) {
                    answered = request.end();
                    write(atNode, "<iq type='result' id='" + request.group(1) + "'/>");
                }
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        return text.toString();
    }

    /** Answers the link's next handshake as a node that does not grant the lease, and returns the readiness that it has stated. */
    private static String answerStandby(Socket atNode, boolean isInvited) throws IOException {
        String readiness = readUntil(atNode, "readiness='(\\w+)'.*</handshake>").group(1);
        write(atNode, new StandbyAnswer(isInvited, PingHabit.IGNORES).xml());
        return readiness;
    }

    @Test
    void aStandbyThatIgnoresPingsIsResponsiveWhenItReadsThem() throws Exception {
        Socket program = handshake("127.0.0.1", "cb1");
        Socket atNode = acceptAtNode();
        write(atNode, HEADER + "id='1'>");
        answerStandby(atNode, false);
        for (int repeated = 0; repeated < 4; repeated++) {
            assertEquals("waiting", answerStandby(atNode, true));
        }
        readUntil(program, "<handshake/><iq [^>]*to='cb1.example.com'.*</iq>");
        assertTimeoutPreemptively(Duration.ofMillis(TIMEOUT_MILLIS), () -> {
            while (!answerStandby(atNode, true).equals("responsive")) {
                program.getInputStream().skip(program.getInputStream().available());
            }
        });
    }

    @Test
    void aStreamThatHasNotProvedTheSecretGetsNoStanzas() throws Exception {
        Socket program = new Socket("127.0.0.1", componentPort);
        sockets.add(program);
        write(program, HEADER + "to='cb1.example.com' version='1.0'>");
        Socket atNode = acceptAtNode();
        // The connector does not rely on the node, which should refuse the lease to a program that only waits.
        grantLease(atNode);
        write(atNode, "<message from='bob@example.com' to='cb1.example.com' id='private'/>");
        readUntil(program, " id='(.*)'");
        write(program, "<handshake>wrong</handshake>");
        assertFalse(readUntil(program, "(?s).*not-authorized").group().contains("private"));
        readUntil(atNode, "<release [^>]*not-authorized");
    }

    @Test
    void aControlledProgramIsPromotedWhenItIsInvitedAndDemotedWithTheConnector() throws Exception {
        ServerSocket commands = listen();
        String command =
                "[bash, -c, \"echo %s $TRESTLE_COMPONENT >/dev/tcp/127.0.0.1/" + commands.getLocalPort() + "\"]";
        connector.reload(config("program { controlled = [cb1.example.com], promote = %s, demote = %s }"
                .formatted(command.formatted("promote"), command.formatted("demote"))));
        Socket atNode = acceptAtNode();
        write(atNode, HEADER + "id='1'>");
        assertEquals("waiting", answerStandby(atNode, true));
        assertRuns(commands, "promote");
        connector.close();
        connector = null;
        assertRuns(commands, "demote");
        atNode.close();
    }

    private static void assertRuns(ServerSocket commands, String name) throws IOException {
        try (Socket command = commands.accept()) {
            readUntil(command, name + " cb1.example.com");
        }
    }

    @Test
    void theClusterLearnsOfProgramsThatKeepReplacingEachOther() throws Exception {
        for (boolean isContested : List.of(false, false, true)) {
            handshake("127.0.0.1", "cb1");
            Socket atNode = node.accept();
            sockets.add(atNode);
            write(atNode, HEADER + "id='1'>");
            assertEquals(
                    isContested,
                    readUntil(atNode, "<handshake .*</handshake>").group().contains("contested"));
        }
    }

    @Test
    void aProgramThatConnectsInAnOutageIsAnsweredAndItsStanzasWait() throws Exception {
        Socket program = handshake("127.0.0.1", "cb1");
        Socket atNode = acceptAtNode();
        readUntil(program, "<handshake/>");
        write(program, "<message to='bob@example.com' id='early'/>");
        grantLease(atNode);
        readUntil(atNode, "id='early'");
    }

    @Test
    void aProgramGetsOnlyConditionsOfRfc3920() throws Exception {
        Bridge bridge = connect("127.0.0.1", "cb1");
        write(bridge.program(), "<message></iq>");
        readUntil(bridge.program(), "<bad-format");
    }

    @Test
    void allThatAProgramWroteBeforeItClosedIsForwarded() throws Exception {
        Bridge bridge = connect("127.0.0.1", "cb1");
        String message = "<message to='bob@example.com'><body>" + "x".repeat(1000) + "</body></message>";
        write(bridge.program(), message.repeat(2000) + "<message to='bob@example.com' id='last'/>");
        bridge.program().close();
        // The node acknowledges nothing, so the link is full after half of the batch.
        bridge.atNode().setSoTimeout(TIMEOUT_MILLIS);
        assertEquals(
                2001,
                new Scanner(bridge.atNode().getInputStream(), UTF_8)
                        .findAll("<message ")
                        .limit(2001)
                        .count());
    }

    @Test
    void aReloadChangesTheNodes() throws Exception {
        node = listen();
        connector.reload(config(""));
        connect("127.0.0.1", "cb1").assertConnected();
    }

    @Test
    void aReloadWithAnUnavailablePortChangesNothing() throws Exception {
        ConnectorConfig next = config("secrets = [], component-port = " + node.getLocalPort());
        assertThrows(ConfigurationException.class, () -> connector.reload(next));
        connect("127.0.0.1", "cb1").assertConnected();
    }

    @Test
    void invalidOptionsAreNamed() {
        for (String option : List.of(
                "listen = []",
                "listen = [docker0]",
                "monitoring.address = here",
                "monitoring.port = " + componentPort,
                "program.start-timeout = 0",
                "program.promote = start-bridge",
                "program.controlled = [cb2.example.com], program { promote = [a], demote = [b] }",
                "cluster-ca = abc")) {
            String message = String.valueOf(assertThrows(ConfigurationException.class, () -> config(option))
                    .getMessage());
            assertTrue(message.contains("trestle.connector." + option.substring(0, option.indexOf(' '))), message);
        }
    }

    @Test
    void theHealthCheckAndTheMetricsFollowAFailover() throws Exception {
        assertServes("/health", "200 OK", "\"idle\"");
        Bridge bridge = connect("127.0.0.1", "cb1");
        assertServes("/health", "200 OK", "\"connected\"", "127.0.0.1:" + node.getLocalPort());

        bridge.atNode().close();
        Socket next = acceptAtNode();
        assertServes("/health", "503 Service", "\"disconnected\"");
        grantLease(next);
        new Bridge(bridge.program(), next).assertConnected();
        connector.report(true, false);
        assertServes(
                "/metrics",
                "\nconnector_failovers{peer=\"cb1.example.com\"} 1.0\n",
                "\nconnector_streams_disconnected{peer=\"cb1.example.com\"} 0.0\n",
                "\nconnector_log_dropped ",
                "\nconnector_restart_pending 1\n");
    }

    @Test
    void eachAddressHasItsOwnSecretAndServer() throws Exception {
        ConnectorConfig config =
                config("secrets += \"cb1.example.org=beside\", secrets += \"cb1.sms.chat.example.org=below\","
                        + " domains = [chat.example.org, a.example.org]");
        for (String line : List.of(
                "cb1 cb1.chat.example.org secret chat.example.org",
                "cb1.a.example.org cb1.a.example.org secret a.example.org",
                "cb1.example.org cb1.example.org beside chat.example.org",
                "cb1.sms.chat.example.org cb1.sms.chat.example.org below chat.example.org")) {
            String header = line.split(" ", 2)[0];
            DomainJid address = config.addressOf(DomainJid.of(header));
            assertEquals(
                    line,
                    header + " " + address + " " + config.secretsOf(address).get(0) + " " + config.serverOf(address));
        }
    }
}
