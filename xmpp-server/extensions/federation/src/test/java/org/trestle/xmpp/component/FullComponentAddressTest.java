package org.trestle.xmpp.component;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.muc.RoomFixture.ask;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.last;
import static org.trestle.feature.muc.RoomFixture.reads;
import static org.trestle.server.TestCluster.await;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.auth.callbridge.Secret;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.component.ComponentHandshakeResult;

/** Tests components whose name is a full address. */
final class FullComponentAddressTest {
    private static final String PING = "<ping xmlns='urn:xmpp:ping'/>";

    private final TestCluster cluster = new TestCluster(2);
    private final CallBridges components = cluster.node(0).callBridges;

    FullComponentAddressTest() throws Exception {}

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private void addGateway(String name) throws Exception {
        await(components.gateways().add(name, Secret.of("own")));
        cluster.settle();
    }

    private Peer connect(String address, String secret) throws Exception {
        Peer peer = Peer.attach(cluster.node(1), cluster.loop(), DomainJid.of(address), secret);
        cluster.settle();
        return peer;
    }

    private StreamError.Condition refusal(String address, String secret) throws Exception {
        ComponentHandshakeResult result =
                new Peer(cluster.loop(), DomainJid.of(address)).handshake(cluster.node(1), secret);
        return assertInstanceOf(ComponentHandshakeResult.Refused.class, result)
                .error()
                .condition();
    }

    private void serve(String domain, boolean isServed) throws Exception {
        Change.Builder change = isServed
                ? Change.of().put(LocalDomains.TABLE, domain, new byte[0])
                : Change.of().delete(LocalDomains.TABLE, domain);
        await(cluster.node(0).tables().commit(change.build()));
        cluster.settle();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cb1.test",
                "cb1.sms.trestle.test",
                "cb1.an-address-may-be-longer-than-the-63-characters-of-a-label.trestle.test"
            })
    void aGatewayIsServedAtItsAddressAndSharesNothingWithItsFirstLabel(String address) throws Exception {
        Peer namesake = cluster.node(0).component("cb1");
        Peer alice = cluster.node(0).client("alice", "a");
        await(components.grant("cb1", true));
        addGateway(address);
        ComponentNames names = new ComponentNames(
                components, new LocalDomains(cluster.node(0).tables(), () -> List.of(TestCluster.DOMAIN)));
        assertFalse(names.isGranted(address) || names.isCallBridge(address));
        assertTrue(names.isGranted("cb1.trestle.test") && names.isGateway(address));
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, refusal(address, "secret-of-cb1"));
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, refusal("cb1.trestle.test", "own"));
        assertEquals(StreamError.Condition.HOST_UNKNOWN, refusal(address + ".trestle.test", "own"));
        RoomFixture.assertRefused(
                StanzaError.Condition.RECIPIENT_UNAVAILABLE, last(ask(alice, Iq.Type.GET, address, PING)));

        Peer gateway = connect(address, "own");
        alice.chat(Jid.of("ann@" + address), "hello");
        gateway.expectMessage("hello");
        assertHas(
                "'" + address + "'",
                last(ask(
                        alice,
                        Iq.Type.GET,
                        TestCluster.DOMAIN,
                        "<query xmlns='http://jabber.org/protocol/disco#items'/>")));
        Stanza pong = gateway.send(Iq.of(Iq.Type.GET, null, null, "ping", Element.parse(PING)))
                .expect();
        assertDone(pong);
        assertEquals(Jid.of(TestCluster.DOMAIN), pong.from());
        cluster.node(0).internals().askComponent(DomainJid.of(address), Element.parse(PING));
        assertEquals(Jid.of(TestCluster.DOMAIN), gateway.expect().from());
        await(components.gateways().update(address, old -> old.with(List.of(GatewayPrivilege.ROSTER), true)));
        reads(gateway, "urn:xmpp:privilege:2");

        await(components.gateways().del(address));
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, gateway.ended().condition());
        alice.chat(Jid.of("cb1.trestle.test"), "still there");
        namesake.expectMessage("still there");
    }

    @Test
    void aComponentFollowsTheDomainsAroundIt() throws Exception {
        serve("chat.example.org", true);
        addGateway("irc.example.org");
        Peer labelled = connect("cb1.chat.example.org", "secret-of-cb1");
        Peer first = connect("irc.example.org", "own");

        serve("example.org", true);
        assertEquals(StreamError.Condition.SYSTEM_SHUTDOWN, first.ended().condition());
        Peer second = connect("irc.example.org", "own");
        serve("example.org", false);
        assertEquals(StreamError.Condition.HOST_GONE, second.ended().condition());
        assertDone(last(ask(labelled, Iq.Type.GET, "chat.example.org", PING)));

        Peer third = connect("irc.example.org", "own");
        serve("chat.example.org", false);
        assertEquals(StreamError.Condition.HOST_GONE, third.ended().condition());
        assertEquals(StreamError.Condition.HOST_GONE, labelled.ended().condition());
        assertEquals(StreamError.Condition.HOST_UNKNOWN, refusal("irc.example.org", "own"));
    }

    /** The commands refuse such a pair, but a restore can produce it. */
    @Test
    void aConnectionDoesNotOutliveTheOwnershipOfItsAddress() throws Exception {
        Peer labelled = connect("cb1.trestle.test", "secret-of-cb1");
        addGateway("cb1.trestle.test");
        assertEquals(StreamError.Condition.SYSTEM_SHUTDOWN, labelled.ended().condition());
        assertEquals(StreamError.Condition.NOT_AUTHORIZED, refusal("cb1.trestle.test", "secret-of-cb1"));
    }
}
