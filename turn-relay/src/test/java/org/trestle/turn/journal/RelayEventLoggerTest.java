package org.trestle.turn.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.log.RejectedRequestTracker;
import org.trestle.turn.relay.RelayRefusal;

final class RelayEventLoggerTest {
    private long millis = 1_800_000_000_000L;
    private final RelayEventLogger journal = new RelayEventLogger(() -> millis);

    @Test
    void logsACauseOncePerMinuteAndAddress() {
        assertEquals(
                "client=192.0.2.1 user=\"alice\" cause=wrong-password code=401: the password is wrong",
                journal.line("192.0.2.1", "alice", RelayRefusal.WRONG_PASSWORD, "the password is wrong"));
        assertNull(journal.line("192.0.2.1", "alice", RelayRefusal.WRONG_PASSWORD, "the password is wrong"));
        assertNotNull(journal.line("192.0.2.2", "alice", RelayRefusal.WRONG_PASSWORD, "the password is wrong"));
        assertNotNull(journal.line("192.0.2.1", "alice", RelayRefusal.USER_QUOTA, ""));
        millis += 60_000;
        String later = journal.line("192.0.2.1", "alice", RelayRefusal.WRONG_PASSWORD, "the password is wrong");
        assertNotNull(later);
        assertTrue(later.endsWith("the password is wrong (1 more like this)"), later);
        assertEquals(3, journal.refusals().get(0).count());
    }

    @Test
    void usersBehindOneAddressHaveALineEach() {
        String wrong = "the password is wrong";
        assertNotNull(journal.line("192.0.2.1", "1800000100:alice", RelayRefusal.WRONG_PASSWORD, wrong));
        assertNull(journal.line("192.0.2.1", "1800000200:alice", RelayRefusal.WRONG_PASSWORD, wrong));
        assertNotNull(journal.line("192.0.2.1", "bench", RelayRefusal.WRONG_PASSWORD, wrong));
        assertEquals(
                List.of("\"1800000200:alice\" 2", "\"bench\" 1"),
                journal.refusals().stream()
                        .map(line -> line.username() + " " + line.count())
                        .sorted()
                        .toList());
    }

    @Test
    void someUsersBehindOneAddressShareALine() {
        for (int i = 0; i < 10 * RejectedRequestTracker.MAX_ENTRIES; i++) {
            millis += 1000;
            String line = journal.line("192.0.2.1", "user" + i, RelayRefusal.UNKNOWN_USER, "");
            boolean oneMore = (i - RejectedRequestTracker.MAX_USERS_PER_ADDRESS) % 60 == 0;
            assertEquals(i < RejectedRequestTracker.MAX_USERS_PER_ADDRESS || oneMore, line != null, "user " + i);
        }
        assertEquals(
                RejectedRequestTracker.MAX_USERS_PER_ADDRESS + 1,
                journal.refusals().size());
        for (int i = 0; i < RejectedRequestTracker.MAX_ENTRIES; i++) {
            journal.line("198.51.100." + i, null, RelayRefusal.UNKNOWN_USER, "");
        }
        millis += 1000;
        assertNotNull(journal.line("192.0.2.1", "late", RelayRefusal.UNKNOWN_USER, ""), "all entries were evicted");
        assertEquals("\"late\"", journal.refusals().get(0).username());
    }

    @Test
    void aFloodIsCountedNotLogged() {
        for (int i = 0; i < 10_000; i++) {
            String line = journal.line("198.51.100." + i, null, RelayRefusal.UNKNOWN_USER, "");
            assertEquals(i < RejectedRequestTracker.MAX_LINES_PER_SECOND, line != null);
        }
        assertEquals(RejectedRequestTracker.MAX_ENTRIES, journal.refusals().size());
        millis += 1000;
        String line = journal.line("203.0.113.1", null, RelayRefusal.NO_PORTS, "");
        assertNotNull(line);
        assertTrue(line.contains("no free relay port (9995 others were not logged"), line);
    }

    @Test
    void aNameCannotForgeALine() {
        String line = journal.line("203.0.113.1", "a\nb\u001b\u202ec", RelayRefusal.UNKNOWN_USER, "");
        assertNotNull(line);
        assertTrue(
                line.startsWith("client=203.0.113.1 user=\"a\\nb\\u001b\\u202ec\" cause=unknown-user code=401: "),
                line);
        String shown = journal.refusals().get(0).username();
        assertEquals("\"a\\nb\\u001b\\u202ec\"", shown);
    }

    @Test
    void everyCauseHasALabel() {
        List.of(RelayRefusal.values())
                .forEach(refusal -> assertTrue(RelayEventLogger.label(refusal).matches("[a-z-]+"), refusal.name()));
    }
}
