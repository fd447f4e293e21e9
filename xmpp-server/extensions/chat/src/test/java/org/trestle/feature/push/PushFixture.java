package org.trestle.feature.push;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.TestCluster;

/** Alice's phone has registered at a mock push service, which has a domain of its own and is connected to the third node. */
public abstract class PushFixture extends ReplicatedClusterFixture {
    public static final String ALICE = "alice@" + TestCluster.DOMAIN;
    public static final String SERVICE = "cb3." + TestCluster.DOMAIN;
    public static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    static final Duration THROTTLE_INTERVAL = Duration.ofSeconds(5);

    Peer service;

    @BeforeEach
    void register() throws Exception {
        service = cluster.node(2).component("cb3");
        new IqRequester(alice).result(Iq.Type.SET, ALICE, enable(SERVICE, "phone", "s3cret"));
    }

    public static String enable(String service, String node, String secret) {
        return "<enable xmlns='urn:xmpp:push:0' jid='" + service + "' node='" + node
                + "'><x xmlns='jabber:x:data' type='submit'>" + "<field var='secret'><value>" + secret
                + "</value></field></x></enable>";
    }

    /** Disconnects the phone without ending its session, and returns the resumption ID. */
    String sleep() throws Exception {
        String id = enabled(alice);
        alice.breakConnection();
        cluster.settle();
        return id;
    }

    void bobSends(String xml) {
        bob.send(Message.of(Message.Type.CHAT, null, alice.jid, Element.parse(xml)));
    }

    public void advance(Duration time) throws Exception {
        cluster.settle();
        cluster.timers.advance(time);
        cluster.settle();
    }

    public Iq expectPush() throws Exception {
        Iq push = assertInstanceOf(Iq.class, service.expect());
        assertEquals(TestCluster.DOMAIN, push.from().toString());
        assertEquals(
                "phone", push.child("pubsub", PUBSUB).child("publish", PUBSUB).attribute("node"));
        return push;
    }

    public void expectNoPush() throws Exception {
        advance(THROTTLE_INTERVAL);
        service.expectNothing();
    }

    static DataForm summary(Iq push) {
        return DataForm.read(push.child("pubsub", PUBSUB)
                .child("publish", PUBSUB)
                .firstChild()
                .firstChild()
                .firstChild());
    }
}
