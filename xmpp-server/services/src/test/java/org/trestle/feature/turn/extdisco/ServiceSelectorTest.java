package org.trestle.feature.turn.extdisco;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Offer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;

final class ServiceSelectorTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2001:db8::9 | 2001:db8::5 | 2001:db8::5 192.0.2.5 turn.example.com
            192.0.2.9   | 2001:db8::5 | 192.0.2.5 turn.example.com
            2001:db8::9 | fd00::5     | 192.0.2.5 turn.example.com
            fd00::9     | fd00::5     | fd00::5 192.0.2.5 turn.example.com
            2001:db8::9 | ''          | 192.0.2.5 turn.example.com
            """)
    void aClientOnIpv6GetsAnAddressThatItCanReachFirst(String client, String ipv6Host, String expected) {
        List<Service> services = List.of(
                new Service("turn", "udp", "192.0.2.5", 3478), new Service("turns", "tcp", "turn.example.com", 5349));
        List<Offer> offers = Service.withIpv6(services, "192.0.2.5", ipv6Host).stream()
                .map(service -> new Offer(service, ""))
                .toList();
        ServiceSelector selector = new ServiceSelector(ConnectionPeer.direct(new InetSocketAddress(client, 1)), false);
        assertEquals(
                expected,
                selector.select(offers).stream()
                        .map(offer -> offer.service().host())
                        .collect(Collectors.joining(" ")));
    }
}
