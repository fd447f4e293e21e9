package org.trestle.turn.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.net.NetSettings.Kind;
import org.trestle.turn.net.NetSettings.Listener;
import org.trestle.turn.relay.RelayCounters.Count;
import org.trestle.turn.stun.StunMethod;

/** Tests that calls continue while a running relay gains and loses addresses. */
@EnabledOnOs(OS.LINUX)
final class AddressChangeTest {
    private TestRelay relay;
    private RelayServer.Addresses place;

    @BeforeEach
    void start() throws Exception {
        relay = new TestRelay(2, NetLimits.DEFAULTS, null, 36_000);
        TransportAddress advertised = TransportAddress.of(TestRelay.LOOPBACK, 0);
        place = new RelayServer.Addresses(TestRelay.LOOPBACK, null, advertised, null);
    }

    @AfterEach
    void stop() throws Exception {
        relay.close();
    }

    private int move(List<Listener> wanted) throws Exception {
        return relay.server
                .move(wanted, place, "moved")
                .toCompletableFuture()
                .get(ClientConnection.SECONDS, TimeUnit.SECONDS);
    }

    /** The same ports at another address of this machine. */
    private List<Listener> next() throws Exception {
        InetAddress second = InetAddress.getByName("127.0.0.2");
        return List.of(
                new Listener(Kind.UDP, new InetSocketAddress(second, relay.udp.getPort())),
                new Listener(Kind.TCP, new InetSocketAddress(second, relay.tcp.getPort())));
    }

    private static void isAlive(TurnClient client) throws Exception {
        assertNotNull(client.ask(StunMethod.REFRESH, w -> {}));
    }

    @Test
    void callsContinueWhenAnAddressIsAdded() throws Exception {
        try (ClientConnection udp = ClientConnection.udp(relay.udp);
                ClientConnection tcp = ClientConnection.tcp(relay.tcp)) {
            TurnClient one = new TurnClient(udp);
            TurnClient two = new TurnClient(tcp);
            one.allocate(17 << 24);
            two.allocate(17 << 24);
            List<Listener> both = new ArrayList<>(relay.server.listeners());
            both.addAll(next());
            assertEquals(0, move(both));
            assertEquals(Set.copyOf(both), Set.copyOf(relay.server.listeners()));
            isAlive(one);
            isAlive(two);
            try (ClientConnection there = ClientConnection.udp(next().get(0).address())) {
                new TurnClient(there).allocate(17 << 24);
            }
            assertEquals(0, move(both), "nothing changes");
            assertEquals(3, relay.count(Count.ALLOCATIONS_NOW));
        }
    }

    /** A client with a connection keeps it, but a UDP client loses the address to which it sends. */
    @Test
    void removingAnAddressEndsItsUdpAllocations() throws Exception {
        try (ClientConnection udp = ClientConnection.udp(relay.udp);
                ClientConnection tcp = ClientConnection.tcp(relay.tcp)) {
            new TurnClient(udp).allocate(17 << 24);
            TurnClient connected = new TurnClient(tcp);
            connected.allocate(17 << 24);
            assertEquals(1, move(next()));
            isAlive(connected);
            assertEquals(1, relay.count(Count.ALLOCATIONS_NOW));
            assertThrows(ConnectException.class, () -> ClientConnection.tcp(relay.tcp));
        }
    }

    @Test
    void newAllocationsGetTheNewAddress() throws Exception {
        InetAddress outside = InetAddress.getByName("203.0.113.9");
        place = new RelayServer.Addresses(TestRelay.LOOPBACK, null, TransportAddress.of(outside, 0), null);
        assertEquals(0, move(relay.server.listeners()));
        try (ClientConnection udp = ClientConnection.udp(relay.udp)) {
            TransportAddress relayed = new TurnClient(udp).allocate(17 << 24);
            assertEquals(outside, relayed.socketAddress().getAddress());
        }
    }

    @Test
    void aPortInUseChangesNothing() throws Exception {
        List<Listener> before = relay.server.listeners();
        try (ClientConnection udp = ClientConnection.udp(relay.udp);
                ServerSocket taken = new ServerSocket()) {
            TurnClient client = new TurnClient(udp);
            client.allocate(17 << 24);
            taken.bind(next().get(1).address());
            ExecutionException refused = assertThrows(ExecutionException.class, () -> move(next()));
            assertTrue(
                    String.valueOf(refused.getMessage()).contains("cannot listen on TCP 127.0.0.2"), refused::toString);
            assertEquals(before, relay.server.listeners());
            isAlive(client);
        }
    }
}
