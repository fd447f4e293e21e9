package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.enter;
import static org.trestle.server.RoomClients.item;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.ClusterTask;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.feature.cleanup.TombstoneCleanupTask;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.operations.backup.TestBackup;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.Store;
import org.trestle.xmpp.policy.LocalDomains;

/** A new account or call bridge inherits nothing from a deleted one of the same name. */
@Tag("slow")
final class DeletedAccountsTest extends RoomFixture {
    private static final String KIM = "kim@trestle.test";

    private final KeyDerivation derivation = new ReusingKeyDerivation();
    private TombstoneCleanupTask cleanup;
    private Accounts accounts;
    private CallBridges bridges;
    private Tables tables;

    /** The cleanup runs on node 1, and only when a test advances the timers. */
    @BeforeEach
    void startCleanup() throws Exception {
        cluster.withReplication();
        TestCluster.Node node = cluster.node(1);
        tables = node.tables;
        cleanup = new TombstoneCleanupTask(
                node,
                node.store,
                cluster.timers,
                Runnable::run,
                node.registry,
                (keys, deleted) -> new MeetingSpaceStore(tables, new SecureRandom()).removeOwners(deleted));
        accounts =
                new ReplicatedAccountStore(tables, derivation, cluster.timers::now, ServedDomains.ANY, cleanup.names());
        bridges = new ReplicatedCallBridgeStore(tables, new SecureRandom(), cleanup.names());
        awaitCleanup();
        assertTrue(cleanup.names().isTracked());
        await(accounts.add(KIM, "first", false));
        setting("persistentroom", "1");
    }

    @AfterEach
    void stopCleanup() {
        cleanup.close();
        derivation.close();
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private void awaitCleanup() throws Exception {
        for (int i = 0; i < 2; i++) {
            cluster.timers.advance(ClusterTask.FOLLOWER_DELAY);
            cluster.settle();
        }
    }

    private void affiliate(String jid, String affiliation) throws Exception {
        assertDone(set(alice, admin("<item jid='" + jid + "' affiliation='" + affiliation + "'/>")));
    }

    private Stanza list(String affiliation) throws Exception {
        return get(alice, admin("<item affiliation='" + affiliation + "'/>"));
    }

    /** Deletes the account as an earlier release did, without a tombstone. */
    private void deleteUntracked() throws Exception {
        await(tables.commit(Change.of()
                .delete("users", KIM)
                .delete(DeletedAccountTombstones.MIGRATIONS, DeletedAccountTombstones.TRACKED)
                .build()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void archivesAndKeyedRecordsAreDeletedWithTheAccount(boolean createdAgainAtOnce) throws Exception {
        ArchiveIdentifier kims = ArchiveIdentifier.messagesOf(KIM);
        ArchiveIdentifier other = ArchiveIdentifier.messagesOf("other@trestle.test");
        Store store = cluster.node(0).store;
        await(store.write()
                .append(List.of(new ArchiveEntry(kims, other.owner()), new ArchiveEntry(other, KIM)), new byte[1])
                .put(KIM, "vcard", new byte[1])
                .commit());
        await(accounts.del(KIM));
        if (createdAgainAtOnce) {
            await(accounts.add(KIM, "second", false));
        } else {
            awaitCleanup();
        }
        assertEquals(0, await(store.query(ArchiveQuery.of(kims).build())).total());
        assertEquals(0, await(store.read(KeyValueQuery.prefix(KIM, ""))).ownerBytes());
        assertEquals(1, await(store.query(ArchiveQuery.of(other).build())).total());
    }

    /** The background cleanup never runs here, as if the node that deleted the account had failed. */
    @ParameterizedTest
    @ValueSource(strings = {"add", "guest", "import", "earlier release"})
    void anAccountThatIsCreatedAtOnceInheritsNothing(String how) throws Exception {
        assertDone(set(alice, admin("<item jid='" + KIM + "' affiliation='admin' nick='Kim'/>")));
        setting("membersonly", "1");
        sendGroupchat(alice, "salaries");
        if (how.equals("earlier release")) {
            deleteUntracked();
        } else {
            await(cluster.node(0).accounts.del(KIM));
        }

        switch (how) {
            case "guest" -> {
                cluster.openToTemporaryUsers();
                await(accounts.addGuest(KIM, "second", cluster.timers.now().plusSeconds(3600)));
            }
            case "import" ->
                await(accounts.importAll((KIM + ",second\n").getBytes(StandardCharsets.UTF_8), false, report -> true));
            default -> await(accounts.add(KIM, "second", false));
        }

        assertTrue(accounts.exists(KIM));
        Peer kim = cluster.node(2).client("kim", "desk");
        assertRefused(Condition.FORBIDDEN, last(archive(kim, ROOM, "")));
        assertRefused(Condition.REGISTRATION_REQUIRED, enter(kim, "Kim").expect());
        assertEquals(List.of(), tables.rows("of-room.names"));
    }

    @Test
    void aNewAccountHasAnotherOccupantId() throws Exception {
        String first = occupantIdOfKim("desk");
        await(accounts.passwd(KIM, "changed"));
        assertEquals(first, occupantIdOfKim("phone"));

        await(accounts.del(KIM));
        await(accounts.add(KIM, "second", false));
        assertNotEquals(first, occupantIdOfKim("desk"));
    }

    /** Lets Kim join and speak, and returns the ID that another occupant sees in both the presence and the message. */
    private String occupantIdOfKim(String resource) throws Exception {
        cluster.settle();
        bob.drained();
        Peer kim = cluster.node(2).client("kim", resource);
        enters(kim, resource);
        sendGroupchat(kim, "hello");
        List<String> ids = upTo(bob, stanza -> stanza instanceof Message).stream()
                .filter(stanza -> String.valueOf(stanza.from()).endsWith("/" + resource))
                .map(stanza ->
                        stanza.child("occupant-id", "urn:xmpp:occupant-id:0").attribute("id"))
                .toList();
        assertEquals(List.of(ids.get(0), ids.get(0)), ids);
        return ids.get(0);
    }

    @Test
    void aNewAccountDoesNotOwnTheSpacesOfADeletedOne() throws Exception {
        MeetingSpaceStore spaces = new MeetingSpaceStore(tables, new SecureRandom());
        await(spaces.add(Map.of(MeetingSpaceField.OWNER_JID, KIM), MeetingSpaceStore.Generate.NOTHING));
        assertTrue(spaces.list().get(0).isOwnedBy(KIM));
        await(accounts.del(KIM));
        await(accounts.add(KIM, "second", false));
        assertFalse(spaces.list().get(0).isOwnedBy(KIM));
    }

    @Test
    void aSpaceThatADeletedAccountHasCreatedStaysOnlyIfItHasOtherMembers() throws Exception {
        MeetingSpaceStore spaces = new MeetingSpaceStore(tables, new SecureRandom());
        Map<MeetingSpaceField, String> own =
                Map.of(MeetingSpaceField.OWNER_JID, KIM, MeetingSpaceField.PERSONAL, "true");
        await(accounts.add("lee@trestle.test", "a password", false));
        await(spaces.add(own, MeetingSpaceStore.Generate.NOTHING));
        String shared = spaces.list().get(0).id();
        await(spaces.add(own, MeetingSpaceStore.Generate.NOTHING));
        await(new SpaceAccessEditor(cluster.node(1), new SecureRandom()).addMember(shared, "lee@trestle.test"));

        await(accounts.del(KIM));
        awaitCleanup();

        assertEquals(
                List.of(shared), spaces.list().stream().map(space -> space.id()).toList());
        assertFalse(spaces.list().get(0).isOwnedBy(KIM));
    }

    @Test
    void anotherNodeRemovesTheAffiliationsOfAnExpiredGuest() throws Exception {
        affiliate(KIM, "member");
        await(accounts.expireAt(KIM, cluster.timers.now().plusSeconds(1)));

        cluster.timers.advance(Duration.ofSeconds(5));
        awaitCleanup();

        assertLacks(KIM, list("member"));
        assertEquals(List.of(), tables.rows(DeletedAccountTombstones.TABLE));
    }

    @Test
    void bansAndLaterGrantsRemain() throws Exception {
        affiliate(KIM, "outcast");
        await(accounts.del(KIM));
        awaitCleanup();
        assertHas(KIM, list("outcast"));

        affiliate(KIM, "member");
        await(accounts.add(KIM, "second", false));
        awaitCleanup();
        assertHas(KIM, list("member"));
    }

    @Test
    void anAdministratorSucceedsTheLastOwner() throws Exception {
        affiliate(KIM, "owner");
        affiliate("bob@trestle.test", "admin");
        affiliate("alice@trestle.test", "member");

        await(accounts.del(KIM));
        awaitCleanup();

        assertEquals("moderator", item(reads(bob, "affiliation='owner' role='moderator' jid='bob"), "role"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"member", "none"})
    void aRoomWithoutOwnersStaysPersistent(String remaining) throws Exception {
        affiliate(KIM, "owner");
        affiliate("alice@trestle.test", remaining);

        await(accounts.del(KIM));
        awaitCleanup();

        assertHas("muc_persistent", get(bob, INFO));
        assertRefused(Condition.FORBIDDEN, list("outcast"));
    }

    @Test
    void aNewCallBridgeInheritsNothing() throws Exception {
        affiliate("cb1.trestle.test", "admin");
        affiliate("call@cb1.trestle.test", "admin");
        affiliate("cb2.trestle.test", "admin");

        await(bridges.del("cb1"));
        await(bridges.add("cb1"));

        assertLacks("cb1", list("admin"));
        assertHas("cb2", list("admin"));
    }

    @Test
    void aNewAccountInheritsNoPreApproval() throws Exception {
        String roster = "<query xmlns='jabber:iq:roster'/>";
        ask(bob, Iq.Type.GET, "bob@trestle.test", roster);
        reads(bob.send(Presence.of(Presence.Type.SUBSCRIBED, null, Jid.of(KIM))), "approved='true'");

        await(accounts.del(KIM));
        await(accounts.add(KIM, "second", false));

        cluster.settle();
        bob.drained();
        Stanza items = last(ask(bob, Iq.Type.GET, "bob@trestle.test", roster));
        assertHas(KIM, items);
        assertLacks("approved", items);
    }

    @Test
    void accountsThatWereDeletedBeforeTheUpgradeLoseTheirAffiliations() throws Exception {
        await(accounts.add("alice@trestle.test", "secret", false));
        await(tables.commit(Change.of()
                .put(LocalDomains.TABLE, TestCluster.DOMAIN, new byte[1])
                .build()));
        affiliate(KIM, "admin");
        affiliate("gone.trestle.test", "admin");
        affiliate("cb1.trestle.test", "admin");
        deleteUntracked();
        assertFalse(cleanup.names().isTracked());

        awaitCleanup();

        assertLacks(KIM, list("admin"));
        assertLacks("gone", list("admin"));
        assertHas("cb1", list("admin"));
        assertTrue(cleanup.names().isTracked());
    }

    @Test
    void aRollbackWritesAndRemovesTombstones() throws Exception {
        affiliate(KIM, "admin");
        TestBackup backup = new TestBackup(tables);
        await(accounts.del(KIM));
        await(accounts.add("later@trestle.test", "secret", false));

        backup.apply(tables, true);

        assertNull(tables.get(DeletedAccountTombstones.TABLE, KIM));
        assertNotNull(tables.get(DeletedAccountTombstones.TABLE, "later@trestle.test"));
        awaitCleanup();
        assertHas(KIM, list("admin"));
    }
}
