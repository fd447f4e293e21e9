package org.trestle.operations.diagnostics.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.operations.diagnostics.journal.Timeline.TermSummary;

/** Tests that the journal entries of several nodes are merged into one timeline. */
final class TimelineTest {
    private static final Instant THEN = Instant.parse("2026-12-20T03:12:00Z");
    private static final String ONE = "1f00000000000001";
    private static final String TWO = "2f00000000000002";

    private final JournalStore store = new JournalStore();

    private static LeaderElectionJournalEntry term(int number, String leader, int second, @Nullable Integer gapMillis) {
        return new LeaderElectionJournalEntry(
                number,
                leader,
                "xmpp" + leader.charAt(0),
                THEN.plusSeconds(second),
                gapMillis == null ? null : "xmpp" + (leader.equals(ONE) ? 2 : 1),
                gapMillis == null ? null : Duration.ofMillis(gapMillis),
                null);
    }

    private static NodeUptimeJournalEntry end(String node, int epoch, int millis, NodeDownReason why) {
        return new NodeUptimeJournalEntry(node, "xmpp" + node.charAt(0), epoch, null, THEN.plusMillis(millis), why);
    }

    private TermSummary first() {
        return new Timeline(store.all()).summaries(Instant.MIN, 9).get(1);
    }

    @Test
    void theOrderInWhichNodesAnswerChangesNothing() {
        List<JournalEntry> seen = new ArrayList<>(FakeJournal.night());
        seen.add(new LeaderElectionJournalEntry(
                4, ONE, "xmpp1", THEN, "xmpp2", Duration.ofDays(29), null)); // recorded by an isolated node
        seen.add(new NodeUptimeJournalEntry(
                TWO, "", 7, null, Instant.parse("2026-11-21T15:29:59.850Z"), NodeDownReason.SILENT));
        List<JournalEntry> expected = null;
        for (int i = 0; i < 20; i++) {
            Collections.shuffle(seen, new Random(i));
            JournalStore each = new JournalStore();
            seen.forEach(each::add);
            assertFalse(each.add(each.rows()), "adding known rows changes nothing");
            expected = expected == null ? each.all() : expected;
            assertEquals(expected, each.all());
        }
    }

    @Test
    void aKilledLeadersTermEndsAtItsLastContact() {
        store.add(term(7, ONE, -60, null));
        store.add(term(8, TWO, 0, 143));
        store.add(end(ONE, 5, -143, NodeDownReason.SILENT));
        store.add(end(ONE, 5, -140, NodeDownReason.KILLED));
        assertEquals(
                new TermSummary(
                        term(7, ONE, -60, null),
                        THEN.minusMillis(143),
                        StepDownOrOutageReason.KILLED,
                        Duration.ofMillis(143),
                        List.of()),
                first());
    }

    @Test
    void aLeaderThatKeepsRunningTransferredLeadershipOrWasLate() {
        store.add(term(7, ONE, -60, null));
        store.add(term(8, TWO, 0, 20));
        store.add(end(ONE, 5, 600_000, NodeDownReason.KILLED)); // much later
        assertEquals(StepDownOrOutageReason.LATE, first().reason());
        store.add(new LeaderElectionJournalEntry(
                8, TWO, "xmpp2", THEN, "xmpp1", Duration.ofMillis(31), StepDownOrOutageReason.HANDED_OVER));
        assertEquals(StepDownOrOutageReason.HANDED_OVER, first().reason());
        assertEquals(Duration.ofMillis(31), first().gap(), "the former leader knows the leaderless gap");
    }

    @Test
    void afterAPowerFailureTheLastActivityGivesTheTime() {
        store.add(term(7, ONE, -60, null));
        store.add(term(8, TWO, 900, null));
        store.add(end(ONE, 5, -1000, NodeDownReason.KILLED));
        assertEquals(StepDownOrOutageReason.KILLED, first().reason());
        assertEquals(Duration.ofSeconds(901), first().gap());
    }

    @Test
    void aDeadNodeThatIsRemovedLaterIsStillReportedAsKilled() {
        store.add(end(ONE, 5, 0, NodeDownReason.KILLED));
        store.add(end(ONE, 5, 90_000, NodeDownReason.REMOVED));
        assertEquals(List.of(end(ONE, 5, 0, NodeDownReason.KILLED)), store.all());
    }

    @Test
    void aBriefOutageIsReportedAsOneKill() {
        store.add(term(7, ONE, -60, null));
        store.add(new NodeUptimeJournalEntry(TWO, "xmpp2", 5, THEN, null, null));
        store.add(new NodeUptimeJournalEntry(TWO, "xmpp2", 9, THEN.plusSeconds(1), null, null));
        store.add(end(TWO, 5, 60_000, NodeDownReason.KILLED)); // recorded by the node itself after its restart
        store.add(end(TWO, 9, 67_000, NodeDownReason.SILENT));
        List<Timeline.Event> events =
                new Timeline(store.all()).summaries(Instant.MIN, 9).get(0).events();
        assertEquals(
                List.of("node-new " + THEN, "node-lost " + THEN.plusSeconds(67)),
                events.stream().map(event -> event.type() + " " + event.at()).toList());
    }

    @Test
    void theOldestEntryIsEvicted() {
        for (int i = 1; i <= 3 * JournalStore.MAX_ENTRIES; i++) {
            store.add(term(i, ONE, i, null));
        }
        List<JournalEntry> kept = store.all();
        assertTrue(
                kept.size() >= JournalStore.MAX_ENTRIES && kept.size() < 2 * JournalStore.MAX_ENTRIES,
                () -> kept.size() + " are kept");
        assertEquals(
                term(3 * JournalStore.MAX_ENTRIES, ONE, 3 * JournalStore.MAX_ENTRIES, null), kept.get(kept.size() - 1));
    }
}
