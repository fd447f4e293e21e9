package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.util.ResourceLeakDetector;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.feature.turn.TurnSharedPortProtocol;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.net.SniKeyManager;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.operations.sharedport.SniServiceMatcher;
import org.trestle.operations.xmpp.XmppSharedPortProtocol;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.relay.TurnOptions;
import org.trestle.server.Wire;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.RevokedLogins;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.net.TurnTls;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbe;
import org.trestle.turn.probe.RelayProbeResult;
import org.trestle.turn.relay.AlternateServers;
import org.trestle.xmpp.stream.FakeHost;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.TestCertificate;
import org.trestle.xmpp.stream.c2s.ClientPortListener;
import org.trestle.xmpp.stream.c2s.ClientSettings;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;
import org.trestle.xmpp.stream.transport.tcp.XmppTls;

/** A shared port with real streams, a real relay and real sockets. */
abstract class SharedPortHarness {
    static final int SECONDS = 60;
    private static final ProbeLogin LOGIN = new ProbeLogin("bench", "secret");

    /** A timeout that even a slow host never reaches. */
    static final Duration LONG = Duration.ofMinutes(10);

    static final byte[] BINDING = HexFormat.of().parseHex("00010000" + "2112a442" + "000000000000000000000001");

    /** PROXY protocol, version 2: TCP over IPv4, from 192.0.2.1 port 3333 to 198.51.100.7 port 443. */
    static final byte[] PROXY_HEADER =
            HexFormat.of().parseHex("0d0a0d0a000d0a515549540a" + "2111000c" + "c0000201c6336407" + "0d0501bb");

    static final TestCertificate CLIENT = TestCertificate.create();

    /** A single event loop, so that connections are admitted in order of arrival. */
    static EventLoopGroup group;

    @TempDir
    static Path directory;

    static EmbeddedTurnRelay relay;
    static ServerIdentity xmppIdentity;
    static ServerIdentity turnIdentity;
    static SniKeyManager xmppKeys;
    static SslContext xmppTls;
    static SslContext turnTls;

    final FakeHost host = new FakeHost();
    final TcpXmppStreamAcceptor streams = ClientPortListener.withoutPort(
            new ClientSettings(true, 3, ClientSettings.DEFAULT.limits()), () -> xmppTls, host);

    @Nullable
    SharedPort port;

    volatile boolean xmppRuns = true;
    volatile boolean relayRuns = true;

    @BeforeAll
    static void start() throws Exception {
        group = NettyTransportSelector.group(1, "shared-test");
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
        xmppIdentity = identity("xmpp", "example.com");
        turnIdentity = identity("turn", "turn.example.com", "127.0.0.1");
        xmppKeys = new SniKeyManager(xmppIdentity);
        xmppTls = XmppTls.forClients(xmppKeys, List.of(CLIENT.certificate()), ServerTls.Provider.AUTO);
        SniKeyManager turnKeys = new SniKeyManager(turnIdentity);
        turnTls = TurnTls.streams(turnKeys);
        TurnConfig config = TurnOptions.read(ConfigFile.read(Files.writeString(
                directory.resolve("turn.conf"),
                "trestle.turn { users = [\"bench:secret\"], relay-ports = \"29000-29999\" }")));
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        CredentialSnapshot snapshot = CredentialSnapshot.of(config.users());
        // The relay has no ports of its own; all its connections come through the shared port.
        RelayAddressPlan plan = new RelayAddressPlan(List.of(), List.of(), 3478, 0, 0, 0, loopback, null, null, config);
        relay = EmbeddedTurnRelay.start(
                        plan,
                        new EmbeddedTurnRelay.Dependencies(
                                "trestle",
                                () -> snapshot,
                                RevokedLogins.NONE,
                                AlternateServers.NONE,
                                new RelayEventLogger(System::currentTimeMillis),
                                turnKeys,
                                Set.of(),
                                List::of))
                .toCompletableFuture()
                .get(SECONDS, TimeUnit.SECONDS);
    }

    static ServerIdentity identity(String name, String... hosts) throws Exception {
        return new SelfSignedIdentityStore(Files.createDirectory(directory.resolve(name)), new SecureRandom())
                .identity(List.of(hosts), Instant.now());
    }

    @AfterAll
    static void stop() throws Exception {
        relay.stop("the test is over").toCompletableFuture().get(SECONDS, TimeUnit.SECONDS);
        group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }

    @AfterEach
    void close() throws Exception {
        present(port).close().toCompletableFuture().get(SECONDS, TimeUnit.SECONDS);
        streams.close(StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, "goodbye"))
                .toCompletableFuture()
                .get(SECONDS, TimeUnit.SECONDS);
        assertEquals(0, present(port).undecided());
    }

    static <T> T present(@Nullable T value) {
        if (value == null) {
            throw new AssertionError("the value is null");
        }
        return value;
    }

    void open(Predicate<InetAddress> proxies, ProtocolDetectionLimits limits) throws Exception {
        SniServiceMatcher names = new SniServiceMatcher(() -> turnIdentity, xmppKeys, () -> null);
        List<SharedPortProtocol> services = List.of(
                new XmppSharedPortProtocol(() -> xmppTls, (channel, peer) -> {
                    if (xmppRuns) {
                        streams.adopt(channel, peer);
                    }
                    return xmppRuns;
                }),
                new TurnSharedPortProtocol(
                        turnTls,
                        names::matchesOnlyRelay,
                        (channel, whose) -> relayRuns ? relay.adopt(channel, whose) : null),
                new HttpServer(
                        new HttpServer.Settings(List.of(), () -> xmppTls, address -> false, HttpLimits.DEFAULT)));
        port = SharedPort.open(
                        group,
                        new InetSocketAddress("127.0.0.1", 0),
                        new SharedPort.Settings(
                                services,
                                "the port",
                                new ProxyProtocol("the option", proxies, address -> false),
                                limits,
                                ConnectionResourceBudgets.standalone()))
                .toCompletableFuture()
                .get(SECONDS, TimeUnit.SECONDS);
    }

    void open() throws Exception {
        open(from -> false, new ProtocolDetectionLimits(1_000, 100, LONG));
    }

    Wire client() throws IOException {
        return new Wire(present(port).address());
    }

    Socket socket() throws IOException {
        InetSocketAddress address = present(port).address();
        Socket socket = new Socket(address.getAddress(), address.getPort());
        socket.setSoTimeout(SECONDS * 1000);
        return socket;
    }

    long count(String event) {
        return present(port).counters().total(event);
    }

    static void echoes(Wire client) throws IOException {
        client.login("juliet", "balcony");
        client.send("<message to='juliet@example.com' id='m'><body>Romeo?</body></message>");
        assertTrue(client.upTo("</message>").contains("Romeo?"));
    }

    void relays(Protocol way) {
        ProbeTarget target = new ProbeTarget("node1", present(port).address(), way);
        RelayProbeResult verdict = new RelayProbe(LOGIN, new SecureRandom(), 40).run(target, target);
        assertEquals(RelayProbeResult.Outcome.RELAYED, verdict.outcome(), verdict.message());
    }

    /** Sends a Binding request and returns the mapped address from the response. */
    static InetSocketAddress binding(Socket socket) throws IOException {
        socket.getOutputStream().write(BINDING);
        socket.getOutputStream().flush();
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] header = in.readNBytes(20);
        assertEquals(0x0101, ByteBuffer.wrap(header).getShort());
        byte[] body = in.readNBytes(ByteBuffer.wrap(header).getShort(2));
        ByteBuffer attributes = ByteBuffer.wrap(body);
        while (attributes.hasRemaining()) {
            int type = attributes.getShort();
            int length = attributes.getShort();
            if (type == 0x0020 && length == 8) {
                int mapped = (attributes.getShort(attributes.position() + 2) ^ 0x2112) & 0xffff;
                int address = attributes.getInt(attributes.position() + 4) ^ 0x2112a442;
                return new InetSocketAddress(
                        InetAddress.getByAddress(
                                ByteBuffer.allocate(4).putInt(address).array()),
                        mapped);
            }
            attributes.position(attributes.position() + (length + 3) / 4 * 4);
        }
        throw new AssertionError("no address in " + HexFormat.of().formatHex(body));
    }

    static void assertCloses(Socket socket) throws IOException {
        try (socket) {
            assertArrayEquals(new byte[0], socket.getInputStream().readAllBytes());
        } catch (SocketException reset) {
            // the server closed the connection with unread input
            assertNotNull(reset);
        }
    }
}
