package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.codes;
import static org.trestle.server.RoomClients.enter;
import static org.trestle.server.RoomClients.in;
import static org.trestle.server.RoomClients.item;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.groups.GroupCommands;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.groups.GroupSyncTask;
import org.trestle.feature.groups.SharedRosterSync;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.feature.support.TestCapabilities;
import org.trestle.feature.support.TestConsole;
import org.trestle.operations.backup.TestBackup;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;

/** A rollback restores the configuration of persistent rooms and leaves the live state of all rooms unchanged. */
@Tag("slow")
final class RoomRollbackTest extends RoomFixture {
    private Tables tables() {
        return cluster.node(0).tables;
    }

    private void drain() throws Exception {
        cluster.settle();
        List.of(alice, bob, carol, dave).forEach(Peer::drained);
    }

    private void affiliate(String user, String affiliation) throws Exception {
        assertDone(set(alice, admin("<item jid='" + user + "@trestle.test' affiliation='" + affiliation + "'/>")));
    }

    private static void leave(Peer who, String nick) throws Exception {
        reads(who.send(Presence.of(Presence.Type.UNAVAILABLE, null, in(nick))), "code='110'");
    }

    @Test
    void occupantsAndHistoryAreNotRolledBack() throws Exception {
        setting("persistentroom", "1");
        sendGroupchat(alice, "before");
        TestBackup backup = new TestBackup(tables());
        leave(bob, "bob");
        enters(dave, "dave");
        for (int i = 0; i < 22; i++) {
            sendGroupchat(alice, "after " + i);
        }
        drain();

        assertEquals(0, backup.apply(tables(), true));

        cluster.settle();
        alice.expectNothing();
        sendGroupchat(dave, "still here");
        cluster.settle();
        bob.expectNothing();
        assertEquals(
                List.of("before", "after 0"), bodies(archive(alice, ROOM, "")).subList(0, 2));
    }

    @Test
    void groupsAndTheirRoomsAreRolledBackAndRestored() throws Exception {
        setting("persistentroom", "1");
        TestCluster.Node node = cluster.withReplication().node(0);
        node.accounts
                .add("erin@trestle.test", "secret", false)
                .toCompletableFuture()
                .get();
        try (GroupSyncTask sync = new GroupSyncTask(
                node, new SharedRosterSync(node), cluster.timers, task -> new Thread(task).start(), node.registry)) {
            List<ConsoleCommand<?>> commands = CommandDefinition.bind(
                    GroupCommands.definitions(), new GroupCommands(node, new ClusterWideSettingsStore(tables()), sync));
            TestConsole.run(commands, "group add Team");
            TestConsole.run(commands, "group member add Team erin@trestle.test");
            TestConsole.run(commands, "group room add Team " + ROOM);
            String before = TestConsole.run(commands, "group show Team");
            assertTrue(before.contains("erin@trestle.test") && before.contains(ROOM + " (member)"), before);
            TestBackup backup = new TestBackup(tables());
            TestConsole.run(commands, "group del Team");

            backup.apply(tables(), true);

            assertEquals(before, TestConsole.run(commands, "group show Team"));
            LocalTables fresh = new LocalTables(TestCapabilities.TABLES);
            backup.apply(fresh, false);
            assertEquals(1, GroupStore.idsOf(fresh, "erin@trestle.test").size());
            assertEquals(1, fresh.size("of-room.groups"));
        }
    }

    @Test
    void temporaryRoomsAreNeitherRolledBackNorRestored() throws Exception {
        TestBackup backup = new TestBackup(tables());
        setting("roomname", "Later");

        assertEquals(0, backup.apply(tables(), true));

        assertHas("Later", get(bob, INFO));
        LocalTables fresh = new LocalTables();
        backup.apply(fresh, false);
        assertEquals(
                List.of(),
                fresh.names().stream().filter(name -> name.contains("room")).toList());
    }

    @Test
    void theLiveRoomsOfAnOlderBackupAreIgnored() throws Exception {
        sendGroupchat(alice, "before");
        TestBackup backup = TestBackup.withLiveRooms(tables());
        leave(bob, "bob");

        backup.apply(tables(), true);

        assertNull(tables().get("room-occupants", ROOM + "/bob"));
        LocalTables fresh = new LocalTables();
        assertEquals(0, backup.apply(fresh, false));
    }

    @Test
    void occupantsFollowTheRestoredAffiliations() throws Exception {
        setting("persistentroom", "1");
        affiliate("bob", "member");
        affiliate("dave", "outcast");
        setting("membersonly", "1");
        TestBackup backup = new TestBackup(tables());
        affiliate("bob", "admin");
        affiliate("carol", "member");
        affiliate("dave", "member");
        enters(carol, "carol");
        drain();
        enters(dave, "dave");
        drain();

        backup.apply(tables(), true);

        assertEquals(List.of("321", "110"), codes(reads(carol, "code='110'")));
        assertEquals(List.of("301", "110"), codes(reads(dave, "code='110'")));
        Stanza demoted = reads(bob, "code='110'");
        assertEquals("member", item(demoted, "affiliation"));
        assertEquals("participant", item(demoted, "role"));
        drain();
        sendGroupchat(alice, "secret");
        cluster.settle();
        carol.expectNothing();
        dave.expectNothing();
        assertEquals(0, backup.apply(tables(), true));
    }

    @Test
    void aLaterPersistentRoomLastsUntilItsOccupantsHaveLeft() throws Exception {
        TestBackup backup = new TestBackup(tables());
        setting("persistentroom", "1");

        backup.apply(tables(), true);

        sendGroupchat(bob, "still here");
        leave(alice, "alice");
        leave(bob, "bob");
        leave(carol, "carol");
        assertNull(tables().get("rooms", ROOM));
    }

    @Test
    void aDestroyedRoomReturnsWithItsHistoryAndWithoutOccupants() throws Exception {
        setting("persistentroom", "1");
        sendGroupchat(bob, "minutes");
        TestBackup backup = new TestBackup(tables());
        set(alice, "<query xmlns='" + MUC + "#owner'><destroy/></query>");
        drain();

        backup.apply(tables(), true);

        cluster.settle();
        bob.expectNothing();
        assertEquals(List.of("minutes"), bodies(enters(dave, "dave")));
        cluster.settle();
        alice.expectNothing();
        assertEquals(0, backup.apply(tables(), true));
    }

    @Test
    void aRestoredRoomReplacesAnotherRoomOfTheSameName() throws Exception {
        setting("persistentroom", "1");
        setting("roomsecret", "plum");
        TestBackup backup = new TestBackup(tables());
        set(alice, "<query xmlns='" + MUC + "#owner'><destroy/></query>");
        drain();
        enters(dave, "dave");
        sendGroupchat(dave, "in the other room");

        backup.apply(tables(), true);

        assertEquals("none", item(reads(dave, "code='321'"), "affiliation"));
        assertEquals(List.of(), bodies(enters(alice, "alice")));
        assertRefused(Condition.NOT_AUTHORIZED, reads(enter(dave, "dave"), "<error"));
    }
}
