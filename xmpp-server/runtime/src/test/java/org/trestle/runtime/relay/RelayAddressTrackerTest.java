package org.trestle.runtime.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.runtime.network.TestHosts.host;
import static org.trestle.runtime.network.TestHosts.ip;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkMonitor;
import org.trestle.runtime.network.TestHosts;
import org.trestle.runtime.relay.RelayAddressPlanner.Request;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;

/** No port is opened, because the plan of a running relay exempts its addresses from the check of the ports. */
final class RelayAddressTrackerTest {
    private static final String UPLINK = "eth0 192.0.2.5/24; default eth0 192.0.2.1 0";
    private static final HostNetwork HOST = host(UPLINK);
    private static final LocalTurnSettings DEFAULTS = LocalTurnSettings.AS_CONFIGURED;

    private List<String> records = List.of();
    private long nanos;
    private final RelayAddressTracker tracker = new RelayAddressTracker(this::lookUp, () -> nanos);

    private InetAddress[] lookUp(String name) throws UnknownHostException {
        if (records.isEmpty()) {
            throw new UnknownHostException(name);
        }
        return records.stream().map(TestHosts::ip).toArray(InetAddress[]::new);
    }

    private static Request request(LocalTurnSettings state, HostNetwork network) throws Exception {
        return new Request(
                TurnOptions.read(ConfigFile.read(null)),
                state,
                "0.0.0.0",
                AdvertisedAddress.automatic(network).host());
    }

    private RelayAddressPlan running(HostNetwork network) throws Exception {
        return tracker.preview(request(DEFAULTS, network), network);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            192.0.2.5 | 192.0.2.5 |             | docker0 172.17.0.1/16; br0 fd00::1/64 tentative; eth0 192.0.2.5/24; default eth0 192.0.2.1 0
            192.0.2.5 | 192.0.2.5 | 2001:db8::5 | wg0 fd00::2/64 p2p; eth0 2001:db8::5/64; eth0 192.0.2.5/24
            2001:db8::5 |         | 2001:db8::5 | docker0 172.17.0.1/16; wg0 10.8.0.2/24 p2p; eth0 2001:db8::5/64; default eth0 fe80::1 0
            192.0.2.5 | 192.0.2.5 |             | eth0:vip 192.0.2.99/32; eth0 2001:db8::99/128 deprecated; eth0 192.0.2.5/24
            127.0.0.1 | 127.0.0.1 |             | docker0 172.17.0.1/16
            """)
    void offersOnlyAddressesThatClientsReach(String offered, String ipv4, String ipv6, String description)
            throws Exception {
        RelayAddressPlan plan = running(host(description));
        assertEquals(ip(offered), plan.advertisedAddress());
        assertEquals(ipv4 == null ? null : ip(ipv4), plan.relayIpv4());
        assertEquals(ipv6 == null ? null : ip(ipv6), plan.relayIpv6());
        assertFalse(plan.listen().contains(ip("fd00::1")), "a tentative address cannot be bound");
    }

    @Test
    void anAddressThatCannotBeBoundIsLeftOutAndReported() throws Exception {
        HostNetwork more = host(UPLINK + "; eth1 203.0.113.77/24");
        RelayAddressPlan plan = tracker.plan(request(DEFAULTS, more), more, running(HOST));
        assertEquals(List.of(ip("192.0.2.5"), ip("127.0.0.1")), plan.listen());
        assertTrue(tracker.problems().get(0).contains("203.0.113.77"), tracker.problems()::toString);
    }

    @Test
    void aNamedInterfaceWithoutAnAddressIsLeftOutAndReported() throws Exception {
        Request request = request(DEFAULTS.withListen(List.of("203.0.113.77", "eth0")), HOST);
        assertEquals(
                List.of(ip("192.0.2.5")),
                tracker.plan(request, HOST, running(HOST)).listen());
        assertTrue(tracker.problems().get(0).contains("203.0.113.77"), tracker.problems()::toString);
    }

    @Test
    void theSocketsOfALostAddressCloseAfterTheGracePeriod() throws Exception {
        RelayAddressPlan plan = running(host(UPLINK + "; eth0 192.0.2.99/24"));
        plan = tracker.plan(request(DEFAULTS, HOST), HOST, plan);
        assertTrue(plan.listen().contains(ip("192.0.2.99")));
        nanos += HostNetworkMonitor.GRACE_PERIOD.toNanos();
        assertFalse(tracker.plan(request(DEFAULTS, HOST), HOST, plan).listen().contains(ip("192.0.2.99")));
    }

    @Test
    void thePublicNameIsLookedUpAgainAndItsLastAnswerOutlastsAFailure() throws Exception {
        Request request = request(DEFAULTS.withPublicAddress("home.example.com"), HOST);
        assertNull(tracker.plan(request, HOST, running(HOST)).publicAddress());
        assertEquals(1, tracker.problems().size());

        records = List.of("127.0.1.1", "2001:db8::9", "203.0.113.9");
        assertEquals(
                ip("203.0.113.9"), tracker.plan(request, HOST, running(HOST)).advertisedAddress());
        assertEquals(List.of(), tracker.problems());

        records = List.of("203.0.113.10");
        assertEquals(
                ip("203.0.113.10"), tracker.plan(request, HOST, running(HOST)).advertisedAddress());

        records = List.of();
        assertEquals(
                ip("203.0.113.10"), tracker.plan(request, HOST, running(HOST)).advertisedAddress());
        assertEquals(1, tracker.problems().size());
        assertThrows(ConsoleException.class, () -> tracker.verify(request, HOST));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            192.0.2.5  |             | eth1 10.0.0.11/24; eth0 192.0.2.5/24; default eth0 192.0.2.1 0
            192.0.2.5  |             | eth0 10.0.0.11/24; eth0 192.0.2.5/24; default eth0 192.0.2.1 0
            192.0.2.9  | 192.0.2.9   | eth1 10.0.0.11/24; eth0 192.0.2.5/24; eth0 192.0.2.9/32; default eth0 192.0.2.1 0
            172.31.0.5 | 203.0.113.7 | wg0 10.0.0.11/24 p2p; eth0 172.31.0.5/24; default eth0 172.31.0.1 0
            10.0.0.11  | 203.0.113.7 | eth0 10.0.0.10/24; eth0 10.0.0.11/24; default eth0 10.0.0.1 0
            10.0.0.11  |             | eth1 10.0.0.11/24; eth0 10.0.2.15/24; default eth0 10.0.2.2 0
            """)
    void aPrivateNodeAddressLeavesTheRelayWhereClientsArrive(String bound, String publicAddress, String description)
            throws Exception {
        Request request = new Request(
                TurnOptions.read(ConfigFile.read(null)),
                DEFAULTS.withPublicAddress(publicAddress),
                "0.0.0.0",
                "10.0.0.11");
        assertEquals(ip(bound), tracker.preview(request, host(description)).relayIpv4());
    }

    @Test
    void aPublicAddressOfThisHostThatTheRelayDoesNotUseIsReported() throws Exception {
        HostNetwork both = host(UPLINK + "; eth1 10.0.0.11/24");
        Request request = request(DEFAULTS.withListen(List.of("eth1")).withPublicAddress("192.0.2.5"), both);
        tracker.plan(request, both, tracker.preview(request, both));
        assertTrue(tracker.problems().toString().contains("turn listen eth0"), tracker.problems()::toString);
    }

    @Test
    void onlyADualStackRelayHasASecondAddress() throws Exception {
        assertEquals(
                "2001:db8::5", running(host(UPLINK + "; eth0 2001:db8::5/64")).ipv6Host());
        assertEquals("", running(host("eth0 2001:db8::5/64")).ipv6Host());
        assertEquals("", running(HOST).ipv6Host());
    }
}
