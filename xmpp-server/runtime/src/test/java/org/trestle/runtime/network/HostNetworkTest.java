package org.trestle.runtime.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.runtime.network.TestHosts.host;
import static org.trestle.runtime.network.TestHosts.ip;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HostNetworkTest {
    /** The address that must lose comes first, so that the order alone cannot pass. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            idle Docker            | 192.0.2.5    | docker0 172.17.0.1/16 down; eth0 192.0.2.5/24; default eth0 192.0.2.1 0
            running containers     | 192.0.2.5    | docker0 172.17.0.1/16; eth0 192.0.2.5/24; default eth0 192.0.2.1 0
            containers, no route   | 10.0.0.5     | docker0 172.17.0.1/16; br-0123456789ab 172.18.0.1/16; virbr0 192.168.122.1/24; eth0 10.0.0.5/24
            containers only        | none         | docker0 172.17.0.1/16
            bridge as the uplink   | 192.0.2.5    | eth1 10.0.0.5/24; virbr0 192.0.2.5/24; default virbr0 192.0.2.1 0
            VPN                    | 192.0.2.5    | wg0 10.8.0.2/24 p2p; eth0 192.0.2.5/24; default eth0 192.0.2.1 0
            VPN with the route     | 192.0.2.5    | tun0 10.8.0.2/24 p2p; tap0 10.9.0.2/24; eth0 192.0.2.5/24; default tun0 10.8.0.1 50; default tap0 10.9.0.1 0
            VPN only               | 10.8.0.2     | docker0 172.17.0.1/16; wg0 10.8.0.2/24 p2p
            PPPoE                  | 192.0.2.5    | eth0 10.0.0.1/24; ppp0 192.0.2.5/32 p2p; default ppp0 0.0.0.0 0
            private network        | 192.0.2.5    | eth0 10.0.0.5/24; eth1 192.0.2.5/24; default eth1 192.0.2.1 0
            two uplinks            | 192.0.2.5    | eth0 10.0.0.5/24; eth1 192.0.2.5/24; default eth0 10.0.0.1 200; default eth1 192.0.2.1 100
            unplugged uplink       | 192.0.2.5    | eth0 10.0.0.5/24 down; eth1 192.0.2.5/24; default eth0 10.0.0.1 100; default eth1 192.0.2.1 200
            dual stack             | 192.0.2.5    | eth0 2001:db8::5/64; eth0 192.0.2.5/24; default eth0 fe80::1 0; default eth0 192.0.2.1 100
            IPv6 only              | 2001:db8::5  | docker0 172.17.0.1/16; eth1 10.0.0.5/24; eth0 2001:db8::5/64; default eth0 fe80::1 1024
            IPv6 privacy           | 2001:db8::5  | eth0 2001:db8::7/64 temporary; eth0 2001:db8::8/64 deprecated; eth0 fd00::5/64; eth0 2001:db8::5/64; default eth0 fe80::1 0
            tentative only         | none         | eth0 2001:db8::5/64 tentative; default eth0 fe80::1 0
            floating host address  | 192.0.2.5    | eth0 192.0.2.99/32; eth0 192.0.2.5/24
            floating alias         | 192.0.2.5    | eth0:1 192.0.2.99/24; eth0 192.0.2.5/24
            floating other subnet  | 192.0.2.5    | eth0 203.0.113.9/24; eth0 192.0.2.5/24; default eth0 192.0.2.1 0
            marked floating only   | none         | eth0:vip 192.0.2.99/32; eth0 2001:db8::99/128 deprecated; default eth0 192.0.2.1 0
            marked floating uplink | 10.0.0.5     | eth0:vip 192.0.2.99/24; eth1 10.0.0.5/24; default eth0 192.0.2.1 0
            marked floating IPv4   | 2001:db8::5  | eth0:vip 192.0.2.99/32; eth0 2001:db8::5/64
            floating added later   | 192.0.2.99   | eth0 192.0.2.99/24; eth0 192.0.2.5/24; default eth0 192.0.2.1 0
            """)
    void choosesTheAddressThatOthersReach(String kind, String expected, String description) {
        assertEquals(
                expected,
                host(description).reachable().stream()
                        .map(HostAddress::text)
                        .findFirst()
                        .orElse("none"));
    }

    @Test
    void explainsItsChoice() {
        HostNetwork network = host(
                "docker0 172.17.0.1/16; wg0 10.8.0.2/24 p2p; eth1 10.0.0.5/24; eth2 10.1.0.5/24 down; "
                        + "eth0 192.0.2.5/24; eth0 192.0.2.99/24; eth0 2001:db8::5/64; eth0 2001:db8::6/64 tentative; "
                        + "eth3 10.3.0.5/24; default eth0 192.0.2.1 0; default eth0 fe80::1 0; default eth3 10.3.0.1 9");
        assertEquals("its interface has the default route", network.whyBest());
        assertEquals(
                List.of(
                        "192.0.2.99 on eth0 (an additional address of the interface)",
                        "10.3.0.5 on eth3 (another default route is preferred)",
                        "2001:db8::5 on eth0 (IPv4 is preferred)",
                        "10.0.0.5 on eth1 (no default route)",
                        "10.8.0.2 on wg0 (a VPN or tunnel)",
                        "172.17.0.1 on docker0 (a network of containers or virtual machines)",
                        "10.1.0.5 on eth2 (the interface is down or has no carrier)",
                        "2001:db8::6 on eth0 (tentative, so it cannot be bound)"),
                network.alternativesTo(ip("192.0.2.5")));
    }

    @Test
    void onlyATentativeAddressCannotBeBound() {
        HostNetwork network = host("br0 fd00::1/64 down tentative; br0 10.0.0.1/24 down");
        assertFalse(network.canBind(ip("fd00::1")));
        assertTrue(network.canBind(ip("10.0.0.1")));
        assertTrue(network.canBind(ip("127.0.0.9")));
    }

    @Test
    void lettersSelectInterfacesByPosition() {
        HostNetwork network = host("eth0 10.0.0.1/24; docker0 10.1.0.1/24 down; ens4 10.2.0.1/24");
        assertEquals("eth0", network.interfaceName("a"));
        assertEquals("ens4", network.interfaceName("B"));
        assertEquals("10.0.0.1", network.interfaceName("10.0.0.1"));
        assertEquals(
                "b", host("b 10.0.0.1/24; eth0 10.1.0.1/24").interfaceName("b"), "an interface may have this name");
        String refusal = assertThrows(IllegalArgumentException.class, () -> network.interfaceName("d"))
                .getMessage();
        assertTrue(refusal.contains("number 4") && refusal.contains("has only 3: eth0, ens4, lo"), refusal);
    }

    @Test
    void aLetterDoesNotMoveToAnotherInterface() throws Exception {
        List<String> names = InterfaceLetters.resolve(
                List.of("a", "127.0.0.1", "z"), host("inner 10.9.0.1/24 down; outer 203.0.113.1/24"));
        assertEquals(List.of("inner", "127.0.0.1", "z"), names);
    }
}
