package org.trestle.feature.mam;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.bodies;
import static org.trestle.feature.muc.RoomFixture.last;
import static org.trestle.feature.muc.RoomFixture.page;
import static org.trestle.feature.muc.RoomFixture.sends;
import static org.trestle.server.TestCluster.await;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.base.budget.Principal;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.server.Peer;
import org.trestle.server.ReplicatedClusterFixture;
import org.trestle.server.TestCluster;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.replica.StoreLimits;

/** Three nodes with stores. Alice and Bob have accounts, and are available on the first and the second node. */
public abstract class ArchiveFixture extends ReplicatedClusterFixture {
    public static final String ALICE = "alice@trestle.test";
    public static final String BOB = "bob@trestle.test";
    public static final String OFFLINE = "of-account.offline";
    public static final String MAM = "urn:xmpp:mam:2";

    @BeforeEach
    void addAccounts() throws Exception {
        await(cluster.node(0).accounts.add(ALICE, "a password that is good", false));
        await(cluster.node(0).accounts.add(BOB, "a password that is good", false));
        alice.available(0);
        bob.available(0);
    }

    /** Connects another available device, and discards the presence that the account's devices exchange. */
    public Peer device(Peer first, int node, String resource, int priority, boolean carbons) throws Exception {
        Peer device = cluster.node(node).client(first.jid.local(), resource);
        if (carbons) {
            new IqRequester(device).result(Iq.Type.SET, own(device), "<enable xmlns='urn:xmpp:carbons:2'/>");
        }
        device.available(priority);
        cluster.settle();
        first.drained();
        device.drained();
        return device;
    }

    static String own(Peer who) {
        return who.jid.bare().toString();
    }

    public static Peer chat(Peer from, String to, String xml) {
        return sends(from, Message.Type.CHAT, to, xml);
    }

    /** Returns the results of a query of the peer's own archive, followed by the IQ reply. */
    static List<Stanza> archive(Peer who, String query) throws Exception {
        return RoomFixture.archive(who, own(who), query);
    }

    /** Returns the bodies that a query finds, followed by a period if the result is complete. */
    public static String found(Peer who, String query) throws Exception {
        List<Stanza> all = archive(who, query);
        assertDone(last(all));
        return String.join("", bodies(all)) + (last(all).content().xml().contains("complete='true'") ? "." : "");
    }

    public static List<String> archivedIds(Peer who) throws Exception {
        return archive(who, page("<max>250</max>")).stream()
                .filter(Message.class::isInstance)
                .map(each -> each.children().get(0).attribute("id"))
                .toList();
    }

    /** Returns the stanza ID that an account has assigned to a message, or to the message within a carbon copy. */
    public static String idBy(String account, Stanza stanza) {
        Matcher id = Pattern.compile("<stanza-id xmlns='urn:xmpp:sid:0' id='([^']+)' by='" + account + "'/>")
                .matcher(stanza.content().xml());
        assertTrue(id.find(), stanza.content()::xml);
        String first = id.group(1);
        assertFalse(id.find(), stanza.content()::xml);
        return first;
    }

    public static String where(String name, String value) {
        return "<x xmlns='jabber:x:data' type='submit'><field var='" + name + "'><value>" + value
                + "</value></field></x>";
    }

    public void bobLeaves() throws Exception {
        bob.closeStream();
        cluster.settle();
    }

    /** Lowers the daily limit of senders to 16 MiB, and charges that much to the account without committing anything. */
    public static void exhaustDailyLimit(TestCluster.Node node, String account) throws Exception {
        await(new StoreLimits(0, 1 << 20, 1 << 20, 0, 1).save(node.tables));
        List<ArchiveEntry> entry = List.of(new ArchiveEntry(ArchiveIdentifier.messagesOf(account), ""));
        for (int i = 0; i < 64; i++) {
            node.store
                    .write()
                    .sentBy(Principal.account(account))
                    .append(entry, new byte[256 << 10])
                    .toChange();
        }
    }
}
