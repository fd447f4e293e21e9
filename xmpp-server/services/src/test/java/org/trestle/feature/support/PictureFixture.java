package org.trestle.feature.support;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.ResumeResult;

/** Derives from the stanzas that a peer has received, on all its streams, what it believes about the others. */
public abstract class PictureFixture extends ReplicatedClusterFixture {
    private static final String ROSTER = "jabber:iq:roster";

    private final Map<Jid, List<Stanza>> received = new HashMap<>();

    @BeforeEach
    void addAccounts() throws Exception {
        TestCluster.await(cluster.node(0).accounts.add("alice@trestle.test", "secret", false));
        TestCluster.await(cluster.node(0).accounts.add("bob@trestle.test", "secret", false));
        pass(1);
    }

    public void pass(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            cluster.timers.advance(Duration.ofSeconds(1));
            cluster.settle();
        }
    }

    public static Presence presence(Presence.Type type, @Nullable Jid to, String status) {
        return Presence.of(
                type,
                null,
                to,
                Element.of("status", Namespaces.CLIENT).text(status).build());
    }

    /** Sends a stanza, and waits for its effects. */
    public void send(Peer sender, Stanza stanza) throws Exception {
        sender.send(stanza);
        cluster.settle();
        cluster.settle();
    }

    public void status(Peer sender, String text) throws Exception {
        send(sender, presence(Presence.Type.AVAILABLE, null, text));
    }

    public void subscribe(Peer subscriber, Peer publisher) throws Exception {
        send(subscriber, Presence.of(Presence.Type.SUBSCRIBE, null, publisher.jid.bare()));
        send(publisher, Presence.of(Presence.Type.SUBSCRIBED, null, subscriber.jid.bare()));
    }

    public void requestRoster(Peer peer) throws Exception {
        send(
                peer,
                Iq.of(
                        Iq.Type.GET,
                        null,
                        null,
                        "roster",
                        Element.of("query", ROSTER).build()));
    }

    public List<Stanza> received(Peer peer) throws Exception {
        cluster.settle();
        cluster.settle();
        List<Stanza> all = received.computeIfAbsent(peer.jid, first -> new ArrayList<>());
        peer.inbox.drainTo(all);
        return all;
    }

    public List<Presence> received(Peer peer, Presence.Type type) throws Exception {
        return received(peer).stream()
                .filter(each -> each instanceof Presence presence && presence.type() == type)
                .map(Presence.class::cast)
                .toList();
    }

    /** Returns the status of each other address that the peer shows as available. */
    public Map<Jid, String> available(Peer peer) throws Exception {
        Map<Jid, String> shown = new HashMap<>();
        for (Stanza each : received(peer)) {
            if (each instanceof Presence presence && presence.type() == Presence.Type.AVAILABLE) {
                shown.put(each.from(), statusOf(presence));
            } else if (each instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
                shown.keySet()
                        .removeIf(
                                from -> from.equals(each.from()) || from.bare().equals(each.from()));
            }
        }
        shown.remove(peer.jid);
        return shown;
    }

    public void awaitAvailable(Peer peer, Map<Jid, String> expected) throws Exception {
        TestCluster.awaitCondition(
                peer.jid + " shows " + expected.keySet(), () -> available(peer).equals(expected));
    }

    public static String statusOf(Presence presence) {
        Element status = presence.child("status", Namespaces.CLIENT);
        return status == null ? "" : status.text();
    }

    public Set<Jid> roster(Peer peer) throws Exception {
        Set<Jid> contacts = new HashSet<>();
        for (Stanza each : received(peer)) {
            Element query = each.child("query", ROSTER);
            for (Element item : query == null ? List.<Element>of() : query.children()) {
                Jid contact = Jid.of(item.attribute("jid"));
                if ("remove".equals(item.attribute("subscription"))) {
                    contacts.remove(contact);
                } else {
                    contacts.add(contact);
                }
            }
        }
        return contacts;
    }

    /** Resumes a session that had enabled resumption before it received anything. */
    public Peer resume(Peer old, String id, TestCluster.Node node) throws Exception {
        Peer fresh = new Peer(cluster.loop(), old.jid.bare());
        assertInstanceOf(
                ResumeResult.Resumed.class,
                old.resume(node, fresh, id, received(old).size()));
        fresh.jid = old.jid;
        return fresh;
    }
}
