package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** The stanzas that a {@link Peer} has received, and the assertions that consume them in order. */
abstract class PeerInbox {
    public final BlockingQueue<Stanza> inbox = new LinkedBlockingQueue<>();

    public volatile Jid jid;

    /** Whether presence is discarded on arrival. */
    public volatile boolean ignoresPresence;

    PeerInbox(Jid jid) {
        this.jid = jid;
    }

    /** Waits until the cluster has finished the work that caused what the test has just observed. */
    abstract void awaitIdle();

    public Stanza expect() throws Exception {
        Stanza stanza = inbox.poll(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        assertNotNull(stanza, jid + " received no stanza in time");
        awaitIdle();
        return stanza;
    }

    public Message expectMessage(String body) throws Exception {
        Message message = assertInstanceOf(Message.class, expect());
        assertEquals(body, body(message));
        return message;
    }

    /** Returns the body of the next message. */
    public String expectBody() throws Exception {
        return body(assertInstanceOf(Message.class, expect()));
    }

    public static Payload body(String text) {
        return Message.of(
                        Message.Type.CHAT,
                        null,
                        null,
                        Element.of("body", Namespaces.CLIENT).text(text).build())
                .content();
    }

    private static String body(Message message) {
        Element element = message.child("body", Namespaces.CLIENT);
        assertNotNull(element, message.content().xml());
        return element.text();
    }

    public Presence expectPresence(Presence.Type type, Jid from) throws Exception {
        Presence presence = assertInstanceOf(Presence.class, expect());
        assertEquals(type, presence.type(), presence::toString);
        assertEquals(from, presence.from());
        return presence;
    }

    /** Expects one presence of this type from each address, in any order. */
    public void expectPresences(Presence.Type type, Jid... from) throws Exception {
        Set<Jid> senders = new HashSet<>();
        for (int i = 0; i < from.length; i++) {
            Presence presence = assertInstanceOf(Presence.class, expect());
            assertEquals(type, presence.type(), presence::toString);
            senders.add(presence.from());
        }
        assertEquals(Set.of(from), senders);
    }

    public Iq expectIq(Iq.Type type, String id) throws Exception {
        Iq iq = assertInstanceOf(Iq.class, expect());
        assertEquals(type, iq.type(), iq::toString);
        assertEquals(id, iq.id());
        return iq;
    }

    /** Expects an error with this condition from the recipient of the refused stanza. */
    public Stanza expectError(StanzaError.Condition condition, String from) throws Exception {
        Stanza stanza = expect();
        Element error = stanza.child("error", Namespaces.CLIENT);
        assertNotNull(error, stanza::toString);
        assertNotNull(error.child(condition.elementName(), Namespaces.STANZA_ERRORS), error::toString);
        assertEquals(Jid.of(from), stanza.from());
        assertEquals(jid, stanza.to());
        return stanza;
    }

    /** Empties the inbox and returns the number of stanzas that it held. */
    public int drained() {
        return inbox.drainTo(new ArrayList<>());
    }
}
