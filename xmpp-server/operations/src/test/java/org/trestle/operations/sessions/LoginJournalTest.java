package org.trestle.operations.sessions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.trestle.base.log.RejectedRequestTracker;
import org.trestle.xmpp.stream.UserEventListener;

final class LoginJournalTest {
    private static final InetSocketAddress PEER = new InetSocketAddress("192.0.2.7", 40000);

    private final Logger logger = (Logger) LoggerFactory.getLogger("org.trestle.xmpp");
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
    private final List<Runnable> waiting = new ArrayList<>();
    private long millis = 1_800_000_000_000L;
    private final LoginJournal journal = new LoginJournal(this::later, () -> millis, UserEventListener.NONE);

    private void later(Runnable task) {
        if (waiting.size() == RejectedRequestTracker.MAX_LINES_PER_SECOND) {
            throw new RejectedExecutionException();
        }
        waiting.add(task);
    }

    private List<String> lines() {
        waiting.forEach(Runnable::run);
        waiting.clear();
        List<String> lines =
                logged.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
        logged.list.clear();
        return lines;
    }

    @BeforeEach
    void listen() {
        logger.setLevel(Level.INFO);
        logged.start();
        logger.addAppender(logged);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(logged);
        logger.setLevel(null);
    }

    @Test
    void aFloodOfRefusedStanzasDisplacesNoLogin() {
        LoginJournal direct = new LoginJournal(Runnable::run, () -> 0, UserEventListener.NONE);
        direct.refused(new InetSocketAddress("192.0.2.1", 1), "ann@example.com", "wrong-password", "wrong");
        for (int i = 0; i <= RejectedRequestTracker.MAX_ENTRIES; i++) {
            direct.stanzaRefused(InetSocketAddress.createUnresolved("host" + i, 1), "guest@example.com", "message");
        }

        assertEquals(
                Map.of("wrong-password", 1L, "out-of-reach", (long) LoginJournal.MAX_LISTED_STANZA_ENTRIES),
                direct.refusals().stream()
                        .collect(Collectors.groupingBy(line -> line.cause().code(), Collectors.counting())));
    }

    @Test
    void logsRefusalAsynchronously() {
        journal.refused(PEER, "alice@example.com", "wrong-password", "the password is wrong");
        assertTrue(logged.list.isEmpty(), "nothing is logged before the peer has its answer");
        assertEquals(
                List.of("client=192.0.2.7 user=\"alice@example.com\" cause=wrong-password: the password is wrong"),
                lines());
        journal.refused(PEER, "alice@example.com", "wrong-password", "the password is wrong");
        assertEquals(List.of(), lines());
        millis += 60_000;
        journal.refused(PEER, "alice@example.com", "wrong-password", "the password is wrong");
        assertTrue(lines().get(0).endsWith("the password is wrong (1 more like this)"));
        assertEquals(3, journal.refusals().get(0).count());
    }

    @Test
    void aFloodCostsFewLinesAndNoMemory() {
        for (int i = 0; i < 1000; i++) {
            journal.refused(PEER, "user" + i, "no-account", "there is no such account");
        }
        List<String> lines = lines();
        assertEquals(RejectedRequestTracker.MAX_LINES_PER_SECOND, lines.size());
        assertEquals(
                "client=192.0.2.7 user=\"user0\" cause=no-account: there is no such account"
                        + " (995 others were not logged, \"xmpp refusals\" counts them)",
                lines.get(0));
        assertEquals(
                RejectedRequestTracker.MAX_LINES_PER_SECOND, journal.refusals().size());
    }

    @Test
    void aNameCannotForgeALine() {
        journal.refused(PEER, "a\nb", "mechanism", "not offered (mechanism \u001b[2J)");
        journal.admitted(PEER, "eve@example.com/\u202eecila", true);
        assertEquals(
                List.of(
                        "client=192.0.2.7 user=\"eve@example.com/\\u202eecila\" logged in",
                        "client=192.0.2.7 user=\"a\\nb\" cause=mechanism: not offered (mechanism \\u001b[2J)"),
                lines());
    }

    @Test
    void logsSuccessfulLoginsWithRateLimit() {
        for (int i = 0; i < LoginJournal.MAX_LOGIN_LINES_PER_SECOND + 7; i++) {
            journal.admitted(PEER, "user" + i + "@example.com/phone", false);
        }
        List<String> lines = lines();
        assertEquals(LoginJournal.MAX_LOGIN_LINES_PER_SECOND, lines.size());
        assertEquals("client=192.0.2.7 user=\"user0@example.com/phone\" logged in without TLS", lines.get(0));
        millis += 1000;
        journal.admitted(PEER, "late@example.com/phone", true);
        assertTrue(lines().get(0).endsWith("logged in (7 other logins were not logged)"));
    }

    @Test
    void theUserLogGetsEveryRefusalThatTheOrdinaryLogOmits() {
        List<String> events = new ArrayList<>();
        LoginJournal limited = new LoginJournal(
                this::later, () -> millis, (user, isAnonymous, kind, text) -> events.add(user.toString()));
        List<String> users =
                IntStream.range(0, 20).mapToObj(i -> "u" + i + "@example.com").toList();
        users.forEach(user -> limited.refused(PEER, user, "wrong-password", "the password is wrong"));
        assertEquals(users, events);

        limited.ofComponents().refused(PEER, "cb1.example.com", "wrong-secret", "the secret is wrong");
        assertEquals("cb1.example.com", events.getLast());
    }
}
