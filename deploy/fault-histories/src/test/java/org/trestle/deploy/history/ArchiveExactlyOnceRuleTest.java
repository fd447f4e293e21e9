package org.trestle.deploy.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Damages a correct history in each way that the archive rule must detect. */
final class ArchiveExactlyOnceRuleTest {
    private static final String CORRECT = """
            0.000001 alice node1 acked bob s1
            0.000002 carol node3 acked bob s1
            0.000003 alice node1 acked talk s1
            0.000004 alice node1 acked bob s2
            0.000005 alice node1 returned bob s2
            0.000006 bob node2 gets alice s1 B1
            0.000007 bob node2 gets carol s1 B2
            0.000008 bob node2 hears talk alice s1 T1
            0.000009 bob node1 archived alice bob s1 B1
            0.000010 bob node1 archived carol bob s1 B2
            0.000011 bob node1 archive-ends
            0.000012 bob node2 archived alice bob s1 B1
            0.000013 bob node2 archived carol bob s1 B2
            0.000014 bob node2 archive-ends
            0.000015 alice node1 archived alice bob s1 A1
            0.000016 alice node1 archive-ends
            0.000017 talk node1 archived alice talk s1 T1
            0.000018 talk node1 archive-ends
            """;

    private static List<String> violations(String history) {
        return HistoryVerdict.on(history.lines().filter(line -> !line.isBlank()).toList()).rules().stream()
                .filter(ArchiveExactlyOnceRule.class::isInstance)
                .flatMap(rule -> rule.violations().stream())
                .map(HistoryRule.Violation::reason)
                .toList();
    }

    @Test
    void aCorrectHistoryHolds() {
        assertEquals(List.of(), violations(CORRECT));
    }

    @Test
    void theArchiveDecidesWhetherAnOccupantHasMissedAMessage() {
        String history = """
        0.000000 alice node1 sends talk s1
        0.000000 alice node1 sends talk s2
        0.000001 bob node2 hears talk alice s1 Z
        0.000002 bob node2 hears talk alice s2 A
        0.000003 carol node3 hears talk alice s1 Z
        0.000004 carol node3 hears talk alice s2 A
        0.000005 talk node1 archived alice talk s1 Z
        0.000006 talk node1 archived alice talk s2 A
        0.000007 talk node1 archive-ends""";
        assertTrue(HistoryVerdict.on(history.lines().toList()).holds());
        String report = HistoryVerdict.on(history.lines()
                        .filter(line -> !line.startsWith("0.000004"))
                        .toList())
                .report(1);
        assertTrue(report.contains("carol was in the room but missed a message"), report);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0.000015 .*        | ''                                            | is not in the archive of alice
            0.000017 .*        | ''                                            | is not in the archive of talk
            0.000013 .*        | ''                                            | only one of two nodes
            (0.000013 .*) B2   | $1 B3                                         | two nodes disagree
            (0.000015 .*) A1   | $1 A1;$1 A2                                   | is twice in the archive of alice
            B2                 | B1                                            | have the same ID
            gets alice s1 B1   | gets alice s1 B9                              | delivered with another ID
            (0.000006 .*)\\n(.*) | $2;$1                                       | in another order
            (0.000007 .*)      | $1;0.000007 bob node2 gets carol s2 B3        | was delivered, and is not in the archive
            """)
    void damageIsReported(String pattern, String replacement, String reason) {
        List<String> found = violations(CORRECT.replaceAll(pattern, replacement.replace(';', '\n')));
        assertEquals(1, found.size(), found::toString);
        assertTrue(found.get(0).contains(reason), found::toString);
    }
}
