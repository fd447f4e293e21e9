package org.trestle.runtime.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.runtime.network.TestHosts.host;

import io.netty.util.NetUtil;
import org.junit.jupiter.api.Test;

final class AdvertisedAddressTest {
    private static final long GRACE = HostNetworkMonitor.GRACE_PERIOD.toNanos();
    private static final String UPLINK = "eth0 192.0.2.5/24; default eth0 192.0.2.1 0";
    private static final HostNetwork ONLY_DOCKER = host("docker0 172.17.0.1/16");
    private static final HostNetwork TWO_NETWORKS = host(UPLINK + "; eth1 10.0.0.5/24");

    private static AdvertisedAddress restarted(String recorded, HostNetwork network, boolean member) {
        AdvertisedAddress address = AdvertisedAddress.automatic(network);
        address.restore(recorded, network, member, 0);
        return address;
    }

    @Test
    void aSingleNodeTakesAnAddressThatArrivesLate() {
        AdvertisedAddress address = AdvertisedAddress.automatic(ONLY_DOCKER);
        assertEquals("127.0.0.1", address.host());
        assertFalse(address.choice().usable());
        assertTrue(address.update(host("eth0 2001:db8::5/64; default eth0 fe80::1 0"), false, 1));
        assertEquals("2001:db8::5", address.host());
        assertTrue(address.update(host("eth0 2001:db8::5/64; default eth0 fe80::1 0; " + UPLINK), false, 2));
        assertEquals("192.0.2.5", address.host());
        assertTrue(address.choice().usable());
    }

    @Test
    void aSingleNodeCorrectsARecordedAddressOfDocker() {
        assertEquals(
                "192.0.2.5",
                restarted("172.17.0.1", host("docker0 172.17.0.1/16; " + UPLINK), false)
                        .host());
    }

    @Test
    void aSingleNodeAwaitsItsFormerAddress() {
        AdvertisedAddress address = restarted("192.0.2.5", ONLY_DOCKER, false);
        assertEquals("192.0.2.5", address.host());
        assertFalse(address.choice().usable());
    }

    @Test
    void aFloatingAddressDoesNotDisplaceAnEquallyGoodOne() {
        assertEquals(
                "192.0.2.5",
                restarted("192.0.2.5", host("eth0 192.0.2.99/24; " + UPLINK), false)
                        .host());
    }

    @Test
    void aMemberKeepsItsAddressAlthoughAnotherIsBetter() {
        AdvertisedAddress address = restarted("10.0.0.5", TWO_NETWORKS, true);
        assertFalse(address.update(TWO_NETWORKS, true, 2 * GRACE));
        assertEquals("10.0.0.5", address.host());
        assertEquals(
                "fd00::5",
                restarted("fd00:0:0:0:0:0:0:5%eth1", host(UPLINK + "; eth1 fd00::5/64"), true)
                        .host());
    }

    @Test
    void aMemberWaitsForItsAddressThenMovesAndReturns() {
        AdvertisedAddress address = restarted("10.0.0.5", TWO_NETWORKS, true);
        assertFalse(address.update(host(UPLINK), true, 5 * GRACE));
        assertFalse(address.update(host(UPLINK), true, 6 * GRACE - 1));
        assertFalse(address.choice().usable());
        assertTrue(address.update(host(UPLINK), true, 6 * GRACE));
        assertEquals("192.0.2.5", address.host());
        assertTrue(address.update(TWO_NETWORKS, true, 7 * GRACE));
        assertEquals("10.0.0.5", address.host());
    }

    @Test
    void aMemberThatIsToldItsNewAddressDoesNotWaitForTheOldOne() {
        AdvertisedAddress address = restarted("10.0.0.5", host(UPLINK), true);
        address.moveTo(NetUtil.createInetAddressFromIpAddressString("192.0.2.5"));
        assertTrue(address.update(host(UPLINK), true, 1));
        assertFalse(address.update(TWO_NETWORKS, true, 2 * GRACE));
        assertEquals("192.0.2.5", address.host());
    }

    @Test
    void aMemberNeverMovesToLoopbackOrDocker() {
        AdvertisedAddress address = restarted("10.0.0.5", ONLY_DOCKER, true);
        address.update(ONLY_DOCKER, true, 2 * GRACE);
        assertEquals("10.0.0.5", address.host());
    }

    @Test
    void aMemberThatStartsWithANewLeaseMovesAtOnce() {
        assertEquals("10.0.0.5", restarted("10.0.0.77", TWO_NETWORKS, true).host());
    }

    @Test
    void anOptionOverridesEverything() {
        AdvertisedAddress address = AdvertisedAddress.configured("xmpp1.example.com", "trestle.node.address");
        address.restore("10.0.0.5", TWO_NETWORKS, true, 0);
        assertFalse(address.update(TWO_NETWORKS, false, 0));
        assertEquals("xmpp1.example.com", address.host());
    }
}
