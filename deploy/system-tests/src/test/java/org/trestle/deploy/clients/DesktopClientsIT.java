package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Comparators;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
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

    /** How much longer than a crash a power loss may interrupt a peer, in a setup that closes a dead node's connections. */
    private static final Duration MAX_EXTRA_PAUSE = Duration.ofSeconds(6);

    /** How much later HAProxy notices a power loss if a health check is awaiting its answer at that moment. */
    private static final Duration PENDING_CHECK_DELAY = Duration.ofSeconds(3);

    /** Dino waits this long after it has lost its connection, unless a timer from an earlier pause expires first. */
    private static final Duration DINO_RECONNECT_DELAY = Duration.ofSeconds(10);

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
    void behindHaproxyAPowerLossCostsLittleMoreThanACrash() throws Exception {
        site.start(FailoverSetup.Haproxy::new, directory);
        assertPowerLossesCostLittleMoreThanACrash(MAX_EXTRA_PAUSE.plus(PENDING_CHECK_DELAY));
    }

    @Test
    void behindAnEdgeAPowerLossCostsLittleMoreThanACrash() throws Exception {
        site.start(FailoverSetup.Edge::new, directory);
        assertPowerLossesCostLittleMoreThanACrash(MAX_EXTRA_PAUSE);
    }

    @Test
    void withFloatingAddressesAPowerLossCostsLittleMoreThanACrash() throws Exception {
        site.start(FailoverSetup.FloatingAddresses::new, directory);
        assertPowerLossesCostLittleMoreThanACrash(MAX_EXTRA_PAUSE);
    }

    /**
     * The first power loss hits the leader.
     *
     * @param worstExtraPause replaces {@link #MAX_EXTRA_PAUSE} for a peer's longest pause
     */
    private void assertPowerLossesCostLittleMoreThanACrash(Duration worstExtraPause) throws Exception {
        List<Map<String, Duration>> losses = new ArrayList<>();
        for (int i = 0; i < POWER_LOSSES; i++) {
            losses.add(survive(Fault.POWER_LOSS));
        }
        Map<String, Duration> crash = new HashMap<>(survive(Fault.CRASH));
        crash.merge("Dino", DINO_RECONNECT_DELAY, Comparators::max);

        crash.forEach((peer, crashPause) -> {
            List<Duration> longestFirst = losses.stream()
                    .map(loss -> loss.get(peer).minus(crashPause))
                    .sorted(Comparator.reverseOrder())
                    .toList();
            assertTrue(
                    longestFirst.get(0).compareTo(worstExtraPause) <= 0
                            && longestFirst.get(1).compareTo(MAX_EXTRA_PAUSE) <= 0,
                    () -> peer + " paused too long; after the power losses: " + losses + "; after the crash: " + crash);
        });
    }

    private Map<String, Duration> survive(Fault fault) throws Exception {
        Map<String, Duration> pauses = site.inject(fault);
        site.traffic().assertAllShownOnceInOrder();
        return pauses;
    }
}
