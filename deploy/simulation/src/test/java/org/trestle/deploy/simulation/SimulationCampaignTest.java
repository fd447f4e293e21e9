package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.trestle.deploy.simulation.loader.Defect;
import org.trestle.deploy.simulation.loader.Mechanism;

/** Runs more seeds than {@link DeliverySimulationTest}, and checks that the simulation finds injected defects. */
@Tag("slow")
class SimulationCampaignTest {
    private static final int FIXED_SEEDS = Integer.getInteger("trestle.seeds", 160);
    private static final int COMMIT_SEEDS = 8;
    private static final int MAX_SEEDS_PER_DEFECT = 300;

    private static Simulator simulator;

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        simulator = Simulator.load();
    }

    @Test
    void fixedSeedsKeepTheGuaranteeAndReachEveryMechanism() throws IOException {
        assertEquals(List.of(Mechanism.values()), new CampaignTotals().unreached());
        long first = Long.getLong("trestle.first", 1);
        CampaignTotals totals = Campaign.run(simulator, first, FIXED_SEEDS);
        assertFalse(totals.hasFailures(), "the output names the seeds; see: deploy/simulate trace SEED");
        for (long done = FIXED_SEEDS;
                done < Campaign.MIN_SEEDS_FOR_MECHANISMS && !totals.unreached().isEmpty();
                done++) {
            totals.add(DeliverySimulationTest.assertPasses(simulator, first + done));
        }
        assertEquals(List.of(), totals.unreached(), "no seed has reached these mechanisms");
    }

    @Test
    void theSeedsOfThisCommitKeepTheGuarantee() throws InterruptedException {
        DeliverySimulationTest.assertPasses(simulator, commitSeed(), COMMIT_SEEDS);
    }

    @Test
    void theSeedsOfAllThemesReplayExactly() throws ReflectiveOperationException {
        DeliverySimulationTest.assertReplays(
                simulator,
                Stream.of(Theme.values())
                        .mapToLong(theme -> LongStream.rangeClosed(1, Theme.LONG_PERIOD)
                                .filter(seed -> Theme.of(seed) == theme)
                                .findFirst()
                                .orElseThrow()));
    }

    /** Returns the start of the commit's hash. A copy of the sources without Git continues after the fixed seeds. */
    private static long commitSeed() throws InterruptedException {
        try {
            Process git = new ProcessBuilder("git", "rev-parse", "HEAD").start();
            String hash = new String(git.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            return git.waitFor() == 0 ? Long.parseLong(hash.substring(0, 12), 16) : FIXED_SEEDS + 1;
        } catch (IOException noGit) {
            return FIXED_SEEDS + 1;
        }
    }

    /** {@code MovedJidTest} covers the rebind guard, whose races are too rare here, and {@link InstanceSimulationTest} the leases. */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_NONE,
            names = {
                "NO_REBIND_GUARD",
                "NO_LEASE",
                "NO_LEASE_FENCE",
                "LEASE_FENCES_ACKNOWLEDGED",
                "NO_LEASE_ERRORS",
                "GRACE_PERIOD_.*",
                "CALLS_NOT_RECONCILED",
                "POOL_.*",
                "STANDBY_NOT_CHECKED",
                "UNREAD_MESSAGES_NOT_RETURNED"
            })
    void anInjectedDefectIsFound(Defect defect) {
        OptionalLong finder = LongStream.iterate(firstSeedOf(defect), seed -> seed + 1)
                .filter(seed -> Theme.of(seed) == themeOf(defect))
                .limit(MAX_SEEDS_PER_DEFECT)
                .filter(seed -> simulator.run(seed, defect.name(), null).problems().stream()
                                .anyMatch(defect::causes)
                        && simulator.run(seed, "", null).problems().isEmpty())
                .findFirst();
        assertTrue(finder.isPresent(), MAX_SEEDS_PER_DEFECT + " seeds did not find " + defect);
        System.out.println("measured: seed " + finder.getAsLong() + " finds " + defect);
    }

    /** Returns a seed that has found a rare defect. It only saves time, and a change of the server may make it miss. */
    private static long firstSeedOf(Defect defect) {
        return switch (defect) {
            case NO_COMMIT_FENCE -> 4788;
            case NO_LOG_COUNT -> 10547;
            case JOURNAL_ALWAYS_SKIPPED -> 10099;
            case NO_REFUSAL_WAIT -> 479;
            case FILTER_MOVES_NEWEST_BLOCK -> 643;
            case BROKEN_LINK_DROPS_STANDBY -> 1099;
            case FETCH_TIMEOUT_ENDS_SESSION -> 1646;
            case PRESENCE_NOT_REPLAYED -> 980;
            case MOVE_FORGETS_DIRECTED_PRESENCE -> 595;
            default -> 1;
        };
    }

    /** Returns the theme whose seeds find a defect soonest. */
    private static Theme themeOf(Defect defect) {
        return switch (defect) {
            case ARCHIVED_MESSAGE_FORGOTTEN -> Theme.NEW_LOGIN;
            case EARLY_STANZA_SENT_BACK, MOVE_NOT_SETTLED, NO_WAIT_FOR_LOG -> Theme.LAGGING_NODE;
            case RESUMED_BEFORE_SETTLED, NO_COMMIT_CHAIN, NO_REFUSAL_WAIT, NO_CARBONS -> Theme.MOVING_SENDERS;
            case ARCHIVED_MESSAGE_OVERTAKES, NO_WAIT_BETWEEN_PATHS, NO_WAIT_FOR_LOG_QUEUE, NO_WAIT_FOR_BUS ->
                Theme.OVERLOAD;
            case NO_FENCING, PRESENCE_NOT_REPLAYED, NO_COMMIT_FENCE -> Theme.ISOLATED_NODE;
            case INTERRUPTED_MOVE_ENDS_SESSION, NO_ARCHIVE_SENDERS, NO_WAIT_FOR_FORWARDING -> Theme.INTERRUPTED_MOVE;
            case COMPONENT_STANZAS_DROPPED,
                    COMPONENT_NOT_AWAITED,
                    DEPARTURES_NOT_DERIVED,
                    NO_GRACE_PERIOD,
                    DEPARTURE_FOLLOWS_JOIN,
                    RESUMPTION_AWAITS_COMPONENT,
                    OWED_DISCARDED_AT_END -> Theme.BRIDGE_FAILOVER;
            case NO_CUSTODY,
                    NO_EARLY_ADOPTION,
                    QUEUE_ACKNOWLEDGES_WAITING,
                    OWED_NOT_REPLICATED,
                    OWED_NOT_CLAIMED,
                    OWED_NOT_CLAIMED_AT_LOGIN,
                    OWED_NOT_ROUTED -> Theme.SLOW_RECIPIENT;
            case NO_CONNECTOR_FILTER,
                    ROOM_STANZAS_NOT_RESENT,
                    CONNECTOR_RENUMBERS,
                    CONNECTOR_FORGETS_EARLY,
                    COMPONENT_ACKNOWLEDGED_BEFORE_COMMIT,
                    QUEUE_SWITCHES_EARLY -> Theme.CONNECTOR_FAILOVER;
            case DEFERRED_PRESENCE_NOT_REPLICATED -> Theme.SLEEPING_DEVICES;
            case RENEWAL_ASKS_NOBODY -> Theme.CLUSTER_PAUSE;
            case BROKEN_LINK_DROPS_STANDBY -> Theme.HALF_BROKEN_LINK;
            case NO_WATCHDOG, FETCH_TIMEOUT_ENDS_SESSION -> Theme.STUCK_THREAD;
            case OWN_CLOCK_BELIEVED -> Theme.CLOCK_JUMP;
            case STANDBY_IGNORES_SITES,
                    ACKNOWLEDGEMENT_WITHIN_SITE,
                    DELIVERY_BEFORE_REPLICATION,
                    ACKNOWLEDGEMENT_BEFORE_REPLICATION -> Theme.SITE_FAILURE;
            default -> Theme.CRASH_UNDER_LOAD;
        };
    }
}
