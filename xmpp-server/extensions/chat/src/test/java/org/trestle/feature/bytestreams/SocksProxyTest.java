package org.trestle.feature.bytestreams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.bytestreams.SocksProxy.Login;
import org.trestle.feature.support.InMemoryMembers;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaErrorException;

/** Tests the proxy with real sockets on three nodes. */
@Tag("slow")
final class SocksProxyTest {
    private static final BareJid ALICE = BareJid.of("alice@example.com");
    private static final String HASH = "ab".repeat(20);

    private final InMemoryMembers members = new InMemoryMembers();
    private final EventLoopGroup loops = NettyTransportSelector.group(2, "socks");
    private final List<InMemoryMembers.Member> nodes = new ArrayList<>();
    private final List<SocksProxy> proxies = new ArrayList<>();
    private final List<SharedPort> ports = new ArrayList<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final ExecutorService writers = Executors.newCachedThreadPool();

    private List<Login> logins = List.of();

    @BeforeEach
    void start() throws Exception {
        for (int i = 0; i < 3; i++) {
            nodes.add(members.add());
            proxies.add(new SocksProxy(
                    nodes.get(i),
                    outside -> new SocksProxy.StreamHost("localhost", 1),
                    members,
                    new SimpleMeterRegistry()));
            SharedPort.Settings settings = new SharedPort.Settings(
                    List.of(proxies.get(i)),
                    "the port",
                    ProxyProtocol.none(),
                    ProtocolDetectionLimits.DEFAULT,
                    ConnectionResourceBudgets.standalone());
            ports.add(SharedPort.open(loops, new InetSocketAddress("127.0.0.1", 0), settings)
                    .toCompletableFuture()
                    .get(1, TimeUnit.MINUTES));
        }
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        writers.shutdownNow();
        ports.forEach(SharedPort::close);
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private Socket open(int node) throws IOException {
        Socket socket = new Socket("127.0.0.1", ports.get(node).address().getPort());
        socket.setSoTimeout(60_000);
        sockets.add(socket);
        return socket;
    }

    private Socket greet(int node) throws IOException {
        Socket socket = open(node);
        socket.getOutputStream().write(new byte[] {5, 2, 2, 0});
        assertArrayEquals(new byte[] {5, 0}, socket.getInputStream().readNBytes(2));
        return socket;
    }

    private static byte[] request(String hash) {
        return ("\5\1\0\3" + (char) hash.length() + hash + "\0\0").getBytes(UTF_8);
    }

    private Socket connect(int node, String hash) throws IOException {
        Socket socket = greet(node);
        socket.getOutputStream().write(request(hash));
        byte[] expected = request(hash);
        expected[1] = 0;
        assertArrayEquals(expected, socket.getInputStream().readNBytes(expected.length));
        return socket;
    }

    private void activate(int node, String hash) throws Exception {
        proxies.get(node).activate(hash, ALICE, logins).toCompletableFuture().get(1, TimeUnit.MINUTES);
    }

    private StanzaError.Condition refusal(int node, String hash) {
        return ((StanzaErrorException)
                        FailureCauses.cause(assertThrows(ExecutionException.class, () -> activate(node, hash))))
                .error()
                .condition();
    }

    private Future<?> sendAndEnd(Socket socket, byte[] bytes) {
        return writers.submit(() -> {
            socket.getOutputStream().write(bytes);
            socket.shutdownOutput();
            return true;
        });
    }

    private void awaitNoConnections(Duration step) throws Exception {
        members.await(
                "all connections are closed", step, () -> proxies.stream().allMatch(proxy -> proxy.connections() == 0));
    }

    @Test
    void relaysInBothDirectionsWhereverThePartiesAndTheActivationArrive() throws Exception {
        byte[] file = new byte[3_000_000];
        new Random(65).nextBytes(file);
        for (int[] at : new int[][] {{0, 0, 0}, {0, 0, 1}, {0, 1, 1}, {0, 1, 2}}) {
            Socket target = connect(at[0], HASH);
            Socket requester = connect(at[1], HASH.toUpperCase(Locale.ROOT));
            requester.getOutputStream().write(file, 0, 10);
            activate(at[2], HASH);
            writers.submit(() -> {
                requester.getOutputStream().write(file, 10, file.length - 10);
                return true;
            });
            assertArrayEquals(file, target.getInputStream().readNBytes(file.length));
            sendAndEnd(target, file);
            assertArrayEquals(file, requester.getInputStream().readAllBytes());
            requester.close();
            awaitNoConnections(Duration.ZERO);
        }
    }

    @Test
    void aSlowReaderPausesTheSenderAndLosesNothing() throws Exception {
        byte[] file = new byte[48 << 20];
        new Random(65).nextBytes(file);
        Socket target = connect(0, HASH);
        Socket requester = connect(1, HASH);
        activate(2, HASH);
        Future<?> sent = sendAndEnd(requester, file);
        // Keep the clock stopped until bytes flow, so that a late start cannot reach the idle timeout.
        SocksProxy receiving = proxies.get(0);
        members.await("the transfer has begun", Duration.ZERO, () -> receiving.relayedBytes.count() > 0);
        double[] relayed = {0};
        int[] unchangedChecks = {0};
        members.await("the transfer has stalled", Duration.ofMillis(500), () -> {
            double now = receiving.relayedBytes.count();
            unchangedChecks[0] = now == relayed[0] ? unchangedChecks[0] + 1 : 0;
            relayed[0] = now;
            return unchangedChecks[0] == 25;
        });
        assertFalse(sent.isDone());
        assertArrayEquals(file, target.getInputStream().readAllBytes());
    }

    @Test
    void activationNeedsExactlyTwoConnections() throws Exception {
        assertEquals(StanzaError.Condition.ITEM_NOT_FOUND, refusal(0, HASH));
        connect(1, HASH).close();
        awaitNoConnections(Duration.ZERO);
        connect(1, HASH);
        assertEquals(StanzaError.Condition.NOT_ALLOWED, refusal(0, HASH));
        connect(1, HASH);
        Socket third = greet(1);
        third.getOutputStream().write(request(HASH));
        assertEquals(2, third.getInputStream().readAllBytes()[1]);
        connect(2, HASH);
        assertEquals(StanzaError.Condition.NOT_ALLOWED, refusal(0, HASH));
        awaitNoConnections(Duration.ofSeconds(30));
    }

    @Test
    void theLossOfANodeResetsThePartner() throws Exception {
        Socket target = connect(0, HASH);
        connect(1, HASH);
        activate(0, HASH);
        nodes.get(1).up = false;
        members.await(
                "the partner is closed",
                Duration.ofSeconds(1),
                () -> proxies.get(0).connections() == 0);
        assertThrows(SocketException.class, () -> target.getInputStream().read());
    }

    @Test
    void limitsTheStreamsOfAnAccount() throws Exception {
        for (int i = 0; i <= SocksProxy.MAX_CONNECTIONS_PER_ACCOUNT / 2; i++) {
            String hash = "%040x".formatted(i);
            connect(0, hash);
            connect(0, hash);
            if (i < SocksProxy.MAX_CONNECTIONS_PER_ACCOUNT / 2) {
                activate(1, hash);
            } else {
                assertEquals(StanzaError.Condition.RESOURCE_CONSTRAINT, refusal(1, hash));
            }
        }
        awaitNoConnections(Duration.ofMinutes(1));
        connect(0, HASH);
        connect(0, HASH);
        activate(1, HASH);
    }

    @Test
    void refusesEverythingButAHash() throws Exception {
        for (byte[] request : List.of(
                new byte[] {5, 1, 0, 1, 127, 0, 0, 1, 0, 0},
                new byte[] {5, 3, 0, 3, 1, 'a', 0, 0},
                request("localhost"),
                request("z".repeat(40)))) {
            Socket socket = greet(0);
            socket.getOutputStream().write(request);
            assertNotEquals(0, socket.getInputStream().readAllBytes()[1]);
        }
        Socket passwordOnly = open(0);
        passwordOnly.getOutputStream().write(new byte[] {5, 1, 2});
        assertArrayEquals(new byte[] {5, -1}, passwordOnly.getInputStream().readAllBytes());
    }

    @Test
    void bytesThatFollowTheRequestReachTheNextHandlerOnlyIfItWasAccepted() {
        for (boolean accepted : List.of(true, false)) {
            EmbeddedChannel channel = new EmbeddedChannel(new SocksHandshake(hash -> accepted));
            channel.writeInbound(Unpooled.copiedBuffer("\5\1\0" + new String(request(HASH), UTF_8) + "data", UTF_8));
            assertEquals(accepted ? Unpooled.copiedBuffer("data", UTF_8) : null, channel.readInbound());
            assertEquals(accepted, channel.isOpen());
            channel.finishAndReleaseAll();
        }
    }

    @Test
    void theHandshakeSurvivesMutatedAndFragmentedInput() {
        Random random = new Random(1928);
        for (int round = 0; round < 2000; round++) {
            byte[] input = ("\5\1\0" + new String(request(HASH), UTF_8)).getBytes(UTF_8);
            boolean mutated = round % 4 != 0;
            if (mutated) {
                input[random.nextInt(input.length)] = (byte) random.nextInt();
            }
            List<String> hashes = new ArrayList<>();
            EmbeddedChannel channel = new EmbeddedChannel(new SocksHandshake(hashes::add));
            for (int at = 0, length; at < input.length && channel.isOpen(); at += length) {
                length = 1 + random.nextInt(input.length - at);
                channel.writeInbound(Unpooled.wrappedBuffer(input, at, length));
            }
            channel.finishAndReleaseAll();
            assertTrue(
                    mutated
                            ? hashes.stream().allMatch(hash -> hash.matches("[0-9a-f]{40}"))
                            : hashes.equals(List.of(HASH)));
        }
    }

    @ParameterizedTest
    @CsvSource({"device, true", "device, false", "all, true", "deletion, false"})
    void aRevocationEndsOnlyTheTransfersOfThatLogin(String revocation, boolean sending) throws Exception {
        Tables tables = nodes.get(0).tables();
        CredentialRevocations revocations = new CredentialRevocations(tables);
        List<Socket> parties = new ArrayList<>();
        for (String account : List.of("bob@example.com", ALICE.toString())) {
            tables.commit(Change.of().put("users", account, new byte[1]).build());
            String hash = account.substring(0, 1).repeat(40);
            parties.addAll(List.of(connect(0, hash), connect(1, hash)));
            logins = List.of(new Login(account, revocations.issue(account, "phone")));
            activate(2, hash);
        }
        switch (revocation) {
            case "deletion" ->
                tables.commit(Change.of().delete("users", ALICE.toString()).build());
            default ->
                revocations
                        .revoke(ALICE.toString(), revocation.equals("all") ? null : List.of("phone"))
                        .toCompletableFuture()
                        .get(1, TimeUnit.MINUTES);
        }
        if (sending) {
            parties.get(2).getOutputStream().write(1);
        } else {
            long revoked = members.nanos();
            members.await(
                    "the idle transfer has ended",
                    Duration.ofMillis(100),
                    () -> proxies.get(1).connections() == 1);
            assertTrue(members.nanos() - revoked < ProxyConnection.IDLE_TIMEOUT.toNanos());
        }
        assertThrows(
                SocketException.class, () -> parties.get(3).getInputStream().read());

        parties.get(0).getOutputStream().write(7);
        assertEquals(7, parties.get(1).getInputStream().read());
    }
}
