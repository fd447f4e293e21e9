package org.trestle.operations.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.runtime.network.TestHosts.host;
import static org.trestle.runtime.network.TestHosts.ip;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.runtime.network.HostNetwork;

final class HalfOpenConnectionsTest {
    private static final HostNetwork HOST = host("eth0 192.0.2.1/24; eth0:vip 192.0.2.11/32; eth1 10.0.0.1/24; "
            + "eth0 2001:db8::1/64; eth0 2001:db8::11/128 deprecated");

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            floating          | 192.0.2.11   | 192.0.2.200   | true
            floating IPv6     | 2001:db8::11 | 2001:db8::200 | true
            just taken over   | 192.0.2.12   | 192.0.2.200   | true
            fixed             | 192.0.2.1    | 192.0.2.200   | false
            fixed IPv6        | 2001:db8::1  | 2001:db8::200 | false
            another interface | 10.0.0.1     | 10.0.0.200    | false
            loopback          | 127.0.0.2    | 127.0.0.1     | false
            peer on this host | 192.0.2.11   | 192.0.2.11    | false
            """)
    void recordsOnlyConnectionsAtFloatingAddresses(String kind, String server, String peer, boolean recorded) {
        assertEquals(recorded, HalfOpenConnections.canOutliveHost(ip(server), ip(peer), HOST));
    }
}
