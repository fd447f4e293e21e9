package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.trestle.deploy.manual.RecordedExample.withoutVolatileValues;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RecordedExampleTest {
    @Test
    void outputIsWrittenIntoAListItemAndReadBack() {
        String output = "$ xmpp cluster status\n\n  xmpp1\n";
        String page = RecordedExample.replaceAll(
                "1. Verify.\n\n   <!-- recorded: status -->\n   ```console\n   ```\n", Map.of("status", output));
        assertEquals(List.of(new RecordedExample("status", output)), RecordedExample.findAll(page));
    }

    @ParameterizedTest
    @CsvSource({
        "created 9.9 s ago, created 1 min 59 s ago",
        "Made : 2026-12-31T10:34:26Z, Made   : 2027-01-02T03:04:05.678Z",
        "10:33:54.122 xmpp1, 23:01:02.003 xmpp1",
        "xmpp1 482bd6230960d8cb, xmpp1 7073357520eabd82",
        "', xmpp3 (UDP 10.0.0.13 port 3478) with 10.0.0.13:27577', ', xmpp2 (UDP 10.0.0.12 port 3478) with 10.0.0.12:26677'",
        "Fingerprint : 9D-1E, Fingerprint : 00-42"
    })
    void volatileValuesMayDiffer(String one, String other) {
        assertEquals(withoutVolatileValues(one), withoutVolatileValues(other));
    }

    @ParameterizedTest
    @CsvSource({
        "3 of 3 up, 2 of 3 up",
        "State: LEADER, State: FOLLOWER",
        "10.0.0.11:5222, 10.0.0.11:5223",
        "Connected to : xmpp1 xmpp2, Connected to : xmpp1",
        "1.3.0, 1.2.0"
    })
    void resultsMustNotDiffer(String one, String other) {
        assertNotEquals(withoutVolatileValues(one), withoutVolatileValues(other));
    }
}
