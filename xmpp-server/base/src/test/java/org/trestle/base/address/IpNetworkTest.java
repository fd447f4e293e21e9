package org.trestle.base.address;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.InetAddress;
import java.net.UnknownHostException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class IpNetworkTest {

    @ParameterizedTest
    @CsvSource({
        "10.1.0.0/16, 10.1.255.255, true",
        "10.1.0.0/16, 10.2.0.0, false",
        "10.1.128.0/17, 10.1.127.255, false",
        "10.1.128.0/17, 10.1.128.0, true",
        "192.0.2.7/32, 192.0.2.7, true",
        "192.0.2.7/32, 192.0.2.6, false",
        "0.0.0.0/0, 198.51.100.1, true",
        "0.0.0.0/0, 2001:db8::1, false",
        "fd00::/8, fdff::1, true",
        "fd00::/8, fe80::1, false",
        "2001:db8::/33, 2001:db8:7fff::1, true",
        "2001:db8::/33, 2001:db8:8000::1, false",
        "::/0, 10.0.0.1, false",
        "::ffff:0:0/96, 10.1.2.3, false",
        "::ffff:0.0.0.0/96, 198.51.100.1, false",
        "0:0:0:0:0:FFFF:0:0/96, 198.51.100.1, false",
        "::ffff:10.0.0.0/96, 10.1.2.3, false",
        "::ffff:0:0/96, ::ffff:10.1.2.3, false",
        "::ffff:0:0/96, 2001:db8::1, false",
        "::ffff:0:0/95, 10.1.2.3, false",
        "64:ff9b::/96, 64:ff9b::a01:203, true",
        "::ffff:10.0.0.0/104, 10.1.2.3, true",
    })
    void matchesAddresses(String network, String peer, boolean inside) throws UnknownHostException {
        assertEquals(inside, IpNetwork.of(network).contains(InetAddress.getByName(peer)));
        assertEquals(network, IpNetwork.of(network).toString());
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.20, 10.0.0.20/32", "fd00::20, fd00::20/128", "fd00::100, fd00::100/128"})
    void aSingleAddressIsANetworkOfOne(String address, String network) {
        assertEquals(IpNetwork.of(network), IpNetwork.of(address));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "10.0.0.0",
                "fd00::",
                "example.com",
                "10.0.0.0/",
                "10.0.0.0/33",
                "fd00::/129",
                "example.com/8",
                "10.0.0.0/-1",
                "10.0.0.0/٨"
            })
    void rejectsInvalidNetworks(String text) {
        assertThrows(IllegalArgumentException.class, () -> IpNetwork.of(text));
    }
}
