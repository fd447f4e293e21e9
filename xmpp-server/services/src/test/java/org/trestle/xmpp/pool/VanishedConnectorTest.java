package org.trestle.xmpp.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;

/** The messages that a connector has received, and that its program has not confirmed, are returned if the connector vanishes. */
final class VanishedConnectorTest extends PoolFixture {
    private final Peer ann = user("ann");
    private final Peer connector = connector("a").attach(cluster.node(1), SECRET);

    VanishedConnectorTest() throws Exception {}

    private void send(int messages, String idSuffix, int confirmed) throws Exception {
        for (int number = 1; number <= messages; number++) {
            ann.send(new Message(Message.Type.CHAT, call("c"), null, number + idSuffix, null, Payload.EMPTY));
        }
        cluster.settle();
        assertEquals(messages, connector.inbox.size());
        connector.isNonzaHandled(Element.of("received", ConnectorProtocol.NAMESPACE)
                .attribute("count", String.valueOf(messages))
                .attribute(ConnectorProtocol.CONFIRMED_ATTRIBUTE, String.valueOf(confirmed))
                .build());
        cluster.settle();
    }

    private List<String> returned() {
        List<Stanza> errors = new ArrayList<>();
        ann.inbox.drainTo(errors);
        errors.removeIf(each -> !(each instanceof Message));
        errors.forEach(each -> assertTrue(each.content().xml().contains("may or may not"), each.content()::xml));
        return errors.stream().map(Stanza::id).toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theyAreReturnedWhenTheLeaseEnds(boolean releasesLease) throws Exception {
        send(4, "", 2);
        if (releasesLease) {
            connector.isNonzaHandled(ConnectorProtocol.RELEASE);
        }
        connector.breakConnection();
        pass(35);

        assertEquals(List.of("3", "4"), returned());
    }

    @Test
    void noneIsReturnedIfTheConnectorContinuesOnAnotherNode() throws Exception {
        Peer second = connector.connector.connection(cluster.loop(), Jid.of(BRIDGE));
        send(4, "", 2);
        users.add(second.attach(cluster.node(2), SECRET));
        connector.breakConnection();
        pass(10);
        users.remove(second);
        second.breakConnection();
        pass(35);

        assertEquals(List.of(), returned());
    }

    @Test
    void thoseBeyondTheLimitStayWithTheirSendersNode() throws Exception {
        send(300, "x".repeat(8000), 0);
        connector.breakConnection();
        pass(35);

        assertEquals(300, returned().stream().distinct().count());
    }
}
