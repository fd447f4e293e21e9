package org.trestle.runtime.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.util.NetUtil;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.TransportAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.relay.TurnConfig.PortRange;
import org.trestle.turn.relay.NatBypassRoute;

final class NatBypassRoutePlannerTest {
    private static final AdvertisedRelayStatus FIRST = relay("a", "203.0.113.1", "10.0.0.1");
    private static final AdvertisedRelayStatus SECOND = relay("b", "203.0.113.2", "10.0.0.2");
    private static final AdvertisedRelayStatus AT_ANOTHER_SITE = relay("c", "198.51.100.3", "");
    private static final List<AdvertisedRelayStatus> ALL = List.of(FIRST, SECOND, AT_ANOTHER_SITE);

    private static AdvertisedRelayStatus relay(String id, String host, String directHost) {
        return new AdvertisedRelayStatus(
                new NodeId(id.repeat(16)),
                host,
                3478,
                0,
                0,
                true,
                new PortRange(24000, 29999),
                "",
                "",
                0,
                directHost,
                "");
    }

    private static TransportAddress address(String text) {
        return TransportAddress.of(Objects.requireNonNull(NetUtil.createInetAddressFromIpAddressString(text)), 0);
    }

    @Test
    void routesLeadOnlyToRelaysThatAnnounceADirectHost() {
        assertEquals(
                List.of(new NatBypassRoute(address("203.0.113.2"), address("10.0.0.2"), 24000, 29999, false)),
                NatBypassRoutePlanner.toOthers(FIRST, ALL));
    }

    @Test
    void aRelayThatOthersCannotMapBackUsesTheirPublicAddresses() {
        assertEquals(List.of(), NatBypassRoutePlanner.toOthers(AT_ANOTHER_SITE, ALL));
    }
}
