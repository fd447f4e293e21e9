package org.trestle.deploy.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks small histories with one violation or none, to show that each rule can fail. */
final class HistoryVerdictTest {

    private static HistoryVerdict on(String history) {
        return HistoryVerdict.on(history.lines().toList());
    }

    private static void holds(String history) {
        HistoryVerdict verdict = on(history);
        assertTrue(verdict.holds(), () -> verdict.report(3));
    }

    /** Asserts that only the given rule is violated, with the given lines as evidence. */
    private static void breaks(Class<? extends HistoryRule> wanted, List<Long> lines, String history) {
        HistoryVerdict verdict = on(history);
        assertEquals(
                List.of(wanted),
                verdict.rules().stream()
                        .filter(rule -> rule.count() > 0)
                        .map(HistoryRule::getClass)
                        .toList(),
                () -> verdict.report(3));
        HistoryRule broken = verdict.rules().stream()
                .filter(rule -> rule.count() > 0)
                .findFirst()
                .orElseThrow();
        assertEquals(
                lines,
                broken.violations().get(0).lines().stream()
                        .map(HistoryEvent::line)
                        .toList());
    }

    @Test
    void acknowledgedMessageIsDeliveredOrReturned() {
        holds("""
                0.000001 alice node1 sends bob s1
                0.000002 alice node1 sends bob s2
                0.000003 alice node1 sends bob s3
                0.000004 alice node1 acked bob s1
                0.000005 alice node1 acked bob s2
                0.000006 bob node2 gets alice s1
                0.000007 alice node1 returned bob s2""");
        breaks(NoLossRule.class, List.of(2L), """
                0.000001 alice node1 sends bob s1
                0.000002 alice node1 acked bob s1""");
    }

    @Test
    void theLossOfOneSiteAndTheWitnessIsNoDoubleFailure() {
        String history = """
                0.000000 director node1 located east
                0.000000 director node2 located east
                0.000000 director node3 located west
                0.000000 director node5 located third witness
                0.000001 bob node1 binds 0
                0.000002 director node1 fails
                0.000003 director node2 fails
                0.000004 director %s fails
                0.000005 bob node4 binds 4""";
        breaks(SessionSurvivalRule.class, List.of(5L, 9L), history.formatted("node5"));
        holds(history.formatted("node3"));
    }

    @Test
    void acknowledgedRoomMessageIsDelivered() {
        holds("""
                0.000001 alice node1 sends talk s1
                0.000002 alice node1 hears talk alice s1 3
                0.000003 alice node1 acked talk s1""");
        breaks(NoLossRule.class, List.of(2L), """
                0.000001 alice node1 sends talk s1
                0.000002 alice node1 acked talk s1""");
    }

    @Test
    void noFaultExcusesAnythingBehindAConnector() {
        String sent = """
                0.000001 plain1 - component-sends plain2 n1
                0.000002 plain1 - component-sends plain2 n2
                0.000003 director node1 fails
                0.000004 director node2 fails
                """;
        String first = "0.000005 plain2 - component-gets plain1 n1\n";
        String second = "0.000005 plain2 - component-gets plain1 n2\n";
        holds(sent + first + second);
        breaks(ConnectorRule.class, List.of(2L), sent + first);
        breaks(ConnectorRule.class, List.of(1L, 5L), sent + second + first);
        breaks(ConnectorRule.class, List.of(6L), sent + first + first + second);
        breaks(ConnectorRule.class, List.of(1L), "0.000001 plain1 - component-loses reset");
    }

    @Test
    void nobodyGetsAMessageTwice() {
        breaks(NoDuplicatesRule.class, List.of(3L, 4L), """
                0.000001 bob node2 binds
                0.000002 alice node1 sends bob s1
                0.000003 bob node2 gets alice s1
                0.000004 bob node2 gets alice s1""");
        breaks(NoDuplicatesRule.class, List.of(2L, 4L), """
                0.000001 alice node1 sends bob s1
                0.000002 bob node2 gets alice s1
                0.000003 bob node3 resumes
                0.000004 bob node3 gets-late alice s1""");
    }

    @Test
    void unconfirmedMessageMayRepeatInANewSession() {
        String before = """
                0.000001 alice node1 sends bob s1
                0.000002 bob node2 gets alice s1
                0.000003 bob node2 confirms
                """;
        String answered = """
                0.000004 bob node2 sends alice s1
                0.000005 bob node2 acked alice s1
                0.000006 alice node1 gets bob s1
                """;
        String again = """
                0.000007 bob node2 loses Connection-reset
                0.000008 bob node3 binds
                0.000009 bob node3 gets-late alice s1""";
        holds(before + again);
        breaks(NoDuplicatesRule.class, List.of(2L, 9L), before + answered + again);
        String ofTheNext = """
                0.000003 director node2 fails
                0.000003 director node3 fails
                0.000003 bob node3 binds
                0.000003 bob node3 confirms
                """;
        holds(before.replace("0.000003 bob node2 confirms\n", ofTheNext) + answered + again);
    }

    @Test
    void isolationOfANodeDoesNotExcuseADuplicate() {
        breaks(NoDuplicatesRule.class, List.of(2L, 4L), """
                1.000000 alice node1 sends bob s1
                1.000001 bob node1 gets alice s1
                3.000000 log node1 fences 2000
                4.000000 bob node2 gets alice s1
                """);
    }

    @Test
    void messagesOfOneSenderArriveInOrder() {
        String sent = """
                0.000001 bob node2 binds
                0.000002 alice node1 sends bob s1
                0.000003 alice node1 sends bob s2
                0.000004 bob node2 gets alice s2
                """;
        breaks(OrderingRule.class, List.of(2L, 3L, 4L, 5L), sent + "0.000005 bob node2 gets alice s1");
        breaks(OrderingRule.class, List.of(2L, 3L, 4L, 5L), sent + "0.000005 bob node2 gets-late alice s1");
        breaks(OrderingRule.class, List.of(1L), "0.000001 bob node2 gets alice s1");
    }

    @Test
    void messageInFlightToOldSessionMayArriveLate() {
        holds("""
                0.000001 alice node1 sends bob s1
                0.000002 bob node2 binds
                0.000003 alice node1 sends bob s2
                0.000004 bob node2 gets alice s2
                0.000005 bob node2 gets-late alice s1""");
    }

    @Test
    void twoSessionsDoNotOwnOneJidAtTheSameTime() {
        String bound = """
                0.000001 rover.1 node1 binds 0
                1.000000 rover.2 node2 binds 900000
                """;
        holds(bound + "8.000000 rover.1 node1 answered 800000\n9.000000 rover.1 node1 answered 1100000");
        holds(bound + "2.000000 rover.1 node1 answered 1100000\n2.000001 rover.1 node1 answered 1200000");
        breaks(SingleOwnerRule.class, List.of(1L, 2L, 3L, 4L), bound + """
                1.020000 rover.1 node1 resumes 1010000
                1.040000 rover.1 node1 answered 1030000""");
    }

    @Test
    void concurrentBindsMayBeRecordedInEitherOrder() {
        String firstOneWins = """
                1.000000 rover.1 node1 binds 0
                1.100000 rover.2 node2 binds 0
                2.000000 rover.1 node1 answered 1900000
                3.000000 rover.1 node1 answered 2900000
                """;
        holds(firstOneWins);
        breaks(SingleOwnerRule.class, List.of(1L, 2L, 5L, 6L), firstOneWins + """
                4.000000 rover.2 node2 answered 3900000
                5.000000 rover.2 node2 answered 4900000""");
    }

    @Test
    void sessionsSurviveMaintenanceAndRoomsSeeNothing() {
        String drained = """
                0.000001 alice node1 binds
                0.000002 director node1 begins drain
                """;
        holds(drained + "0.000003 alice node2 resumes");
        breaks(SessionSurvivalRule.class, List.of(1L, 3L), drained + "0.000003 alice node2 binds");
        breaks(SessionSurvivalRule.class, List.of(3L), drained + "0.000003 bob node2 sees-leave talk alice");
        holds(drained + "0.000003 alice - leaves talk\n0.000004 bob node2 sees-leave talk alice");
    }

    @Test
    void onlyASessionOnOneOfTwoFailedNodesMayEnd() {
        String one = """
                0.000001 alice node1 binds
                0.000002 carol node3 binds
                0.000003 director node1 fails
                """;
        String two = one + "0.000004 director node2 fails\n";
        holds(two + "0.000005 carol node3 sees-leave talk alice\n0.000006 alice node3 binds");
        breaks(SessionSurvivalRule.class, List.of(2L, 5L), two + "0.000005 carol node3 binds");
        breaks(
                SessionSurvivalRule.class,
                List.of(5L, 6L),
                two + "0.000005 alice node3 resumes\n0.000006 alice node3 binds");
        breaks(SessionSurvivalRule.class, List.of(1L, 6L), one + """
                0.000004 director node1 whole
                0.000005 director node2 fails
                0.000006 alice node3 binds""");
    }

    @Test
    void onlyADirectMessageToOneOfTwoFailedNodesMayBeLost() {
        String two = """
                0.000001 alice node1 binds
                0.000002 carol node3 binds
                0.000003 director node1 fails
                0.000004 director node2 fails
                """;
        holds(two + "0.000005 bob node2 acked alice s1");
        breaks(NoLossRule.class, List.of(5L), two + "0.000005 bob node2 acked carol s1");
        breaks(NoLossRule.class, List.of(5L), two + "0.000005 bob node2 acked talk s1");
    }

    @Test
    void aRollbackNeitherReadmitsNorExpelsNorRepeatsHistory() {
        String joined = """
                0.000001 alice node1 sends talk s1
                0.000002 alice node1 sends talk s2
                0.000003 dave node1 hears talk alice s1 8
                """;
        String left = joined + "0.000004 dave - leaves talk\n0.000005 dave node1 sees-leave talk dave\n";
        holds(left + "0.000006 bob node1 hears talk alice s2 9");
        holds(left + "0.000006 dave - joins talk\n0.000007 dave node1 reads-up talk alice s1 8");
        breaks(RoomAccessRule.class, List.of(5L, 6L), left + "0.000006 dave node1 hears talk alice s2 9");
        breaks(RoomAccessRule.class, List.of(3L, 4L), joined + "0.000004 dave node1 reads-up talk alice s1 8");
        breaks(RoomConsistencyRule.class, List.of(3L, 3L, 4L), joined + """
                0.000004 bob node1 hears talk alice s2 9
                0.000005 dave - leaves talk""");
    }

    @Test
    void aRollbackDiscardsOnlyTheSettingsAfterTheBackup() {
        String rolledBack = """
                0.000001 operator node1 wrote 1
                0.000002 director node1 backs-up
                0.000003 operator node1 wrote 2
                0.000004 director node1 rolls-back
                0.000005 operator node1 writes 3
                0.000006 director node1 rolled-back
                0.000007 operator node1 wrote 3
                0.000008 operator node1 wrote 4
                """;
        holds(rolledBack + "0.000009 operator node2 reads 1,4");
        breaks(DurabilityRule.class, List.of(1L, 9L), rolledBack + "0.000009 operator node2 reads 4");
        breaks(DurabilityRule.class, List.of(8L, 9L), rolledBack + "0.000009 operator node2 reads 1");
    }

    @Test
    void aMessageIsCountedUnderTheFaultDuringWhichItWasSent() {
        String table = on("""
                0.000001 director node1 begins kill
                0.000002 alice node1 sends bob s1
                0.000003 director node1 begins stop
                0.000004 alice node1 acked bob s1""").table();
        assertTrue(
                table.contains("| kill | 0 | | | | | 1 | 1 |") && table.contains("| stop | 0 | | | | | 0 | 0 |"),
                table);
    }

    @Test
    void occupantsReceiveTheSameMessagesInOrder() {
        String sent = """
                0.000001 alice node1 sends talk s1
                0.000002 alice node1 sends talk s2
                0.000003 bob node2 sends talk s1
                0.000004 alice node1 hears talk alice s1 8
                0.000005 alice node1 hears talk bob s1 9
                0.000006 alice node1 hears talk alice s2 a
                """;
        holds(sent + """
                0.000007 bob node2 hears talk bob s1 9
                0.000008 bob node2 hears talk alice s2 a""");
        breaks(RoomConsistencyRule.class, List.of(4L, 7L), sent + """
                0.000007 bob node2 hears talk bob s1 8
                0.000008 bob node2 hears talk alice s2 a""");
        breaks(RoomConsistencyRule.class, List.of(7L, 8L), sent + """
                0.000007 bob node2 hears talk alice s2 a
                0.000008 bob node2 hears talk bob s1 9""");
        breaks(RoomConsistencyRule.class, List.of(5L, 7L, 8L), sent + """
                0.000007 bob node2 hears talk alice s1 8
                0.000008 bob node2 hears talk alice s2 a""");
    }

    @Test
    void newSessionMayMissEarlierRoomMessages() {
        String delivered = """
                0.000001 alice node1 sends talk s1
                0.000002 alice node1 sends talk s2
                0.000003 alice node1 sends talk s3
                0.000004 alice node1 hears talk alice s1 8
                0.000005 alice node1 hears talk alice s2 9
                0.000006 alice node1 hears talk alice s3 a
                0.000007 bob node2 hears talk alice s1 8
                """;
        holds(delivered + "0.000008 bob node2 binds\n0.000009 bob node2 hears talk alice s3 a");
        breaks(RoomConsistencyRule.class, List.of(5L, 7L, 9L), delivered + """
                0.000008 bob node2 resumes
                0.000009 bob node2 hears talk alice s3 a""");
    }

    @Test
    void isolatedNodeServesNoClientAfterItsLease() {
        String cut = "1.000000 director node1 begins cut 2000\n";
        holds(cut + """
                3.200000 alice node1 answered
                3.300000 bob node2 answered
                4.000000 director node1 ends cut
                5.000000 alice node1 answered""");
        breaks(FencingRule.class, List.of(1L, 2L), cut + "3.300000 alice node1 answered");
        breaks(FencingRule.class, List.of(1L, 2L), cut + "3.300000 alice node1 binds");
        holds(cut + "9.000000 alice node1 answered 2900000");
        holds(cut + "4.300000 alice node1 answered\n4.300001 history - stood-still 1200000");
        breaks(
                FencingRule.class,
                List.of(1L, 3L),
                cut + "3.300000 bob node1 sends alice s1\n3.400000 alice node1 gets bob s1");
        holds("1.000000 director node1 begins loss\n9.000000 alice node1 answered");
    }

    @Test
    void acknowledgedValuesAreReadAfterwardsEverywhere() {
        holds("""
                0.000001 operator node1 writes 1
                0.000002 operator node1 wrote 1
                0.000003 operator node2 writes 2
                0.000004 operator node3 reads 1
                0.000005 operator node3 writes 3
                0.000006 operator node3 wrote 3
                0.000007 operator node1 reads 1-3""");
        breaks(DurabilityRule.class, List.of(1L, 2L), """
                0.000001 operator node1 wrote 1
                0.000002 operator node3 reads\s""");
        breaks(DurabilityRule.class, List.of(1L, 2L), """
                0.000001 operator node3 reads 1-2
                0.000002 operator node2 reads 1""");
    }

    @Test
    void malformedHistoryErrorNamesTheLine() {
        assertEquals(
                "line 2: expected \"SECONDS.MICROSECONDS WHO NODE WHAT ...\", such as \"12.345678 alice node1 sends bob s17\", got \"yes\"",
                assertThrows(IllegalArgumentException.class, () -> on("0.000001 bob node2 binds\nyes"))
                        .getMessage());
        assertEquals(
                "line 1: unknown event type \"flies\"",
                assertThrows(IllegalArgumentException.class, () -> on("0.000001 bob node2 flies"))
                        .getMessage());
    }
}
