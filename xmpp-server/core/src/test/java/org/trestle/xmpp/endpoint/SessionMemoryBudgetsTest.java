package org.trestle.xmpp.endpoint;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.route.bus.Envelope;

final class SessionMemoryBudgetsTest {
    private static final String GATEWAY = "irc.trestle.test";

    private final SessionMemoryBudgets budgets = new SessionMemoryBudgets(
            SessionLimits.DEFAULT,
            new Endpoints(removed -> {}),
            new JidPriorityClassifier(
                    null, "trestle.test"::equals, GATEWAY::equals, GATEWAY::equals, any -> false, guest -> null),
            new SimpleMeterRegistry());

    private static Message message(String from, String to) {
        return Message.of(
                Message.Type.CHAT,
                Jid.of(from),
                Jid.of(to),
                Element.of("body", "jabber:client").text("x".repeat(10_000)).build());
    }

    private RoutingCharge charge(Message message, Priority sender) {
        return budgets.tryAcquireRouting(message, null, sender, 0, Long.MAX_VALUE);
    }

    /** Queues stanzas for one recipient until one is refused, and returns the size of the queue. */
    private long fillQueue(Message message) {
        Envelope envelope = new Envelope(message, null, 0, "", 0);
        long bytes = 0;
        for (RoutingCharge charge = envelope.tryCharge(budgets, bytes, Integer.MAX_VALUE);
                charge != null;
                charge = envelope.tryCharge(budgets, bytes, Integer.MAX_VALUE)) {
            bytes += charge.bytes();
        }
        return bytes;
    }

    @Test
    void longQueuesLeaveRoomForOtherRecipientsAndForPendingCommits() {
        Message message = message("nick@irc.trestle.test", "alice@trestle.test");
        long first = fillQueue(message);
        for (int recipient = 0; recipient < 3; recipient++) {
            assertTrue(fillQueue(message) < first);
        }

        assertNotNull(new Envelope(message, null, 0, "", 0).tryCharge(budgets, 0, Integer.MAX_VALUE));
        assertTrue(budgets.admitsPending(Principal.gateway(GATEWAY)));
    }

    @Test
    void onlyARecipientThatKeepsUpGetsTheRoomThatLongQueuesLeave() {
        Message message = message("nick@irc.trestle.test", "alice@trestle.test");
        long limit = SessionLimits.DEFAULT.memory().routing();
        assertEquals(0, burst(message, Priority.ACCOUNT, Duration.ZERO), "no queue is long");
        fillQueue(message);

        assertEquals(0, burst(message, Priority.ACCOUNT, Duration.ofSeconds(1)));
        assertEquals(0, burst(message, Priority.ANONYMOUS, Duration.ZERO));
        long total = burst(message, Priority.ACCOUNT, Duration.ZERO);
        assertEquals(limit / 16.0, total, message.footprint());
        for (int recipient = 0; recipient < 20; recipient++) {
            total += burst(message, Priority.ACCOUNT, Duration.ZERO);
        }
        assertTrue(total <= limit / 8);
    }

    private long burst(Message message, Priority sender, Duration age) {
        long bytes = 0;
        while (budgets.tryAcquireBurst(message, sender, bytes, Long.MAX_VALUE, age) != null) {
            bytes += message.footprint();
        }
        return bytes;
    }

    @ParameterizedTest
    @CsvSource({"trestle.test, nick@irc.trestle.test", "nick@irc.trestle.test, alice@trestle.test"})
    void queuedStanzasOfAGatewayLeaveRoomForOthers(String from, String to) {
        Message flood = message(from, to);
        for (long left = SessionLimits.DEFAULT.memory().routing(); left > 0; left -= flood.footprint()) {
            charge(flood, Priority.RESERVED);
        }
        assertNull(charge(flood, Priority.RESERVED));
        assertNotNull(charge(message("rita@remote.test", "alice@trestle.test"), Priority.ANONYMOUS));
    }
}
