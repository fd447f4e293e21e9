package org.trestle.xmpp.endpoint;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.policy.SessionLimits;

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
