package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.clients.FailoverSite.Fault;

/**
 * Gajim and Dino receive direct messages and those of a room while their node has a fault. They must resume on another node, and show
 * each message once. An idle component takes part in the setups that can serve it.
 */
@Tag("extended")
@Tag("alone")
@Timeout(1_500)
final class DesktopClientsIT {
    private static final int POWER_LOSSES = 3;

    /** This only tells a closed connection from a client's own timeout of minutes. The tests of each setup check the server's part. */
    private static final Duration SHORTER_THAN_ANY_TIMEOUT = Duration.ofMinutes(1);

    private final FailoverSite site = new FailoverSite();

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        site.close();
    }

    @Test
    void withOnlyDnsRecordsTheClientsResumeAfterEachKindOfFault() throws Exception {
        site.start(FailoverSetup.DnsOnly::new, directory);
        for (Fault fault : Fault.values()) {
            survive(fault);
        }
    }

    @Test
    void behindHaproxyNoPeerWaitsForItsTimeoutAfterAPowerLoss() throws Exception {
        site.start(FailoverSetup.Haproxy::new, directory);
        assertNoPeerWaitsForItsTimeout();
    }

    @Test
    void behindAnEdgeNoPeerWaitsForItsTimeoutAfterAPowerLoss() throws Exception {
        site.start(FailoverSetup.Edge::new, directory);
        assertNoPeerWaitsForItsTimeout();
    }

    @Test
    void withFloatingAddressesNoPeerWaitsForItsTimeoutAfterAPowerLoss() throws Exception {
        site.start(FailoverSetup.FloatingAddresses::new, directory);
        assertNoPeerWaitsForItsTimeout();
    }

    /** The first power loss hits the leader. */
    private void assertNoPeerWaitsForItsTimeout() throws Exception {
        for (int i = 0; i < POWER_LOSSES; i++) {
            Map<String, Duration> pauses = survive(Fault.POWER_LOSS);
            assertTrue(Collections.max(pauses.values()).compareTo(SHORTER_THAN_ANY_TIMEOUT) < 0, pauses::toString);
        }
        survive(Fault.CRASH);
    }

    private Map<String, Duration> survive(Fault fault) throws Exception {
        Map<String, Duration> pauses = site.inject(fault);
        site.traffic().assertAllShownOnceInOrder();
        return pauses;
    }
}
