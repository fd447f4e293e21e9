package org.trestle.feature.groups;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.feature.push.PushFixture;
import org.trestle.feature.support.IqRequester;
import org.trestle.feature.support.TestConsole;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests how the members of a group learn of its room, and of the messages there. */
@Tag("slow")
final class GroupRoomsTest extends PushFixture {
    private static final String ROOM = "team@conference." + TestCluster.DOMAIN;
    private static final String BOOKMARKS = "urn:xmpp:bookmarks:1";

    private GroupSyncTask sync;

    @BeforeEach
    void createGroup() throws Exception {
        TestCluster.Node node = cluster.node(0);
        node.leads = true;
        sync = new GroupSyncTask(
                node, new SharedRosterSync(node), cluster.timers, task -> new Thread(task).start(), node.registry);
        new ClusterWideSettingsStore(node.tables)
                .domain(TestCluster.DOMAIN)
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        for (String account : List.of(ALICE, "bob@" + TestCluster.DOMAIN)) {
            if (!node.accounts.exists(account)) {
                node.accounts
                        .add(account, "secret", false)
                        .toCompletableFuture()
                        .get(60, TimeUnit.SECONDS);
            }
        }
        group("add Team --roster off");
        group("member add Team " + ALICE + " bob@" + TestCluster.DOMAIN);
        group("room add Team " + ROOM);
    }

    @AfterEach
    void stopSync() {
        sync.close();
    }

    @Test
    void aMemberHasABookmarkUntilItIsDeletedOrTheMembershipEnds() throws Exception {
        awaitBookmark(alice, "autojoin='true'", true);
        awaitBookmark(bob, "name='Team'", true);
        new IqRequester(bob)
                .result(
                        Iq.Type.SET,
                        bob.jid.bare().toString(),
                        "<pubsub xmlns='" + PUBSUB + "'><retract node='" + BOOKMARKS + "'><item id='" + ROOM
                                + "'/></retract></pubsub>");

        group("member del Team " + ALICE);
        awaitBookmark(alice, ROOM, false);
        group("room add Team other" + ROOM);
        awaitBookmark(bob, "other" + ROOM, true);
        assertFalse(bookmarks(bob).contains("'" + ROOM), "a deleted bookmark does not return");
    }

    @Test
    void aMemberWithoutASessionGetsOneNotificationForAMessage() throws Exception {
        new IqRequester(alice).result(Iq.Type.SET, ALICE, enable(SERVICE, "phone", "s3cret"));
        alice.closeStream();
        bob.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(ROOM + "/Bob"),
                Element.parse("<x xmlns='http://jabber.org/protocol/muc'/>")));
        cluster.settle();
        bob.send(Message.of(
                Message.Type.GROUPCHAT,
                null,
                Jid.of(ROOM),
                Element.parse("<body xmlns='jabber:client'>Lunch?</body>")));
        expectPush();
        bob.send(Message.of(
                Message.Type.GROUPCHAT,
                null,
                Jid.of(ROOM),
                Element.parse("<active xmlns='http://jabber.org/protocol/chatstates'/>")));
        expectNoPush();
    }

    @Test
    void aMemberWhoBlocksTheRoomGetsNoNotification() throws Exception {
        new IqRequester(alice).result(Iq.Type.SET, ALICE, enable(SERVICE, "phone", "s3cret"));
        new IqRequester(alice)
                .result(Iq.Type.SET, ALICE, "<block xmlns='urn:xmpp:blocking'><item jid='" + ROOM + "'/></block>");
        alice.closeStream();
        bob.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(ROOM + "/Bob"),
                Element.parse("<x xmlns='http://jabber.org/protocol/muc'/>")));
        cluster.settle();
        bob.send(Message.of(
                Message.Type.GROUPCHAT,
                null,
                Jid.of(ROOM),
                Element.parse("<body xmlns='jabber:client'>Lunch?</body>")));
        expectNoPush();
    }

    private void awaitBookmark(Peer client, String text, boolean present) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (bookmarks(client).contains(text) != present) {
            assertTrue(System.nanoTime() < deadline, text);
            advance(Duration.ofMillis(10));
        }
    }

    private static String bookmarks(Peer client) throws Exception {
        return new IqRequester(client)
                .result(
                        Iq.Type.GET,
                        client.jid.bare().toString(),
                        "<query xmlns='jabber:iq:private'><storage xmlns='storage:bookmarks'/></query>")
                .toString();
    }

    private void group(String line) throws IOException {
        TestCluster.Node node = cluster.node(0);
        String output = TestConsole.run(
                CommandDefinition.bind(
                        GroupCommands.definitions(),
                        new GroupCommands(node, new ClusterWideSettingsStore(node.tables), sync)),
                "group " + line);
        assertFalse(output.contains("FAILURE"), output);
    }
}
