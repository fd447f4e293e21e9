package org.trestle.deploy.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

final class StoredContentRuleTest {
    @Test
    void reportsEachNodeThatLacksOrChangesContent() {
        List<String> history = List.of(
                "0.000001 keeper node1 stored upload-1 abc",
                "0.000002 keeper node1 finds upload-1 abc",
                "0.000003 keeper node2 finds upload-1 missing",
                "0.000004 keeper node3 finds upload-1 abd");
        assertEquals(
                List.of("upload-1 is missing or changed on node2", "upload-1 is missing or changed on node3"),
                HistoryVerdict.on(history).rules().stream()
                        .flatMap(rule -> rule.violations().stream())
                        .map(HistoryRule.Violation::reason)
                        .toList());
    }
}
