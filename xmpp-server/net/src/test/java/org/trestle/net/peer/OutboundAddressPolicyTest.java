package org.trestle.net.peer;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.address.IpNetwork;

final class OutboundAddressPolicyTest {
    private static InetAddress address(String text) {
        return NetUtil.createInetAddressFromIpAddressString(text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "0.0.0.0",
                "0.1.2.3",
                "10.0.0.1",
                "100.64.0.1",
                "127.0.0.1",
                "127.255.255.254",
                "169.254.1.1",
                "172.16.0.1",
                "172.31.255.255",
                "192.0.0.8",
                "192.168.1.1",
                "198.19.0.1",
                "224.0.0.1",
                "255.255.255.255",
                "::",
                "::1",
                "::ffff:10.0.0.1",
                "::10.0.0.1",
                "fc00::1",
                "fd12::1",
                "fe80::1",
                "fec0::1",
                "ff02::1",
                "64:ff9b::a00:1",
                "64:ff9b:1::1",
                "2002:a00:1::1",
                "2001::1"
            })
    void refusesAnAddressThatIsNotPublic(String text) {
        assertFalse(OutboundAddressPolicy.permits(address(text), List.of()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"192.0.2.1", "203.0.113.9", "::ffff:192.0.2.1", "2001:db8::1", "64:ff9b::c000:201"})
    void permitsOtherAddresses(String text) {
        assertTrue(OutboundAddressPolicy.permits(address(text), List.of()));
    }

    @Test
    void permitsOnlyTheConfiguredPrivateNetworks() {
        List<IpNetwork> permitted = List.of(IpNetwork.of("10.1.0.0/16"));
        assertTrue(OutboundAddressPolicy.permits(address("10.1.2.3"), permitted));
        assertFalse(OutboundAddressPolicy.permits(address("10.2.2.3"), permitted));
    }
}
