package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.reads;
import static org.trestle.server.RoomClients.MUC;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.maintenance.AffiliationCleaner;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration.Summary;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.feature.muc.store.RoomRows;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;

/** Rooms that have ended leave nothing behind, whatever their number and size. */
final class RoomCleanupTest extends RoomBudgetFixture {
    private static final String LONG = "x".repeat(1_000);

    @BeforeEach
    void allowLargeRooms() throws Exception {
        stateBudget(200 << 20);
    }

    private void write(String table, int count, Function<Integer, String> keys, byte[] value) throws Exception {
        for (int from = 0; from < count; from += 100) {
            Change.Builder change = Change.of();
            for (int i = from; i < from + 100; i++) {
                change.put(table, keys.apply(i), value);
            }
            commit(change);
        }
    }

    private List<String> addresses() {
        return directory.list(null).stream().map(Summary::address).sorted().toList();
    }

    @Test
    void aRoomIsFreedWhenItsLastOccupantLeaves() throws Exception {
        Peer alice = account("alice");
        presence(alice, room("r"), 0);
        groupchat(alice, room("r"), "body", 10);

        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(room("r") + "/alice")));
        reads(alice, "role='none'");
        cluster.settle();

        assertEquals(0, rows());
        assertEquals(0, used(RoomLimits.ROOMS_ACCOUNTS));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void rowsThatAnEarlierReleaseLeakedAreRemovedInBatches() throws Exception {
        write("room-events", 1_000, i -> room(i + LONG.substring(5)) + "/-", RoomRows.noEvents());
        write("of-room.names", 1_000, i -> room(LONG) + "/" + i + LONG, new byte[] {'n'});
        assertEquals(2_000, rows());

        advance(CLEANUP_PERIOD);

        assertEquals(0, rows());
    }

    @Test
    void persistentRoomsOfAnonymousVisitorsAreRemovedAndThoseOfAccountsAreKept() throws Exception {
        await(cluster.node(0).accounts.add("bob@trestle.test", "bobs-password", false));
        String gone = UUID.randomUUID() + "@trestle.test";
        String lookalike = UUID.randomUUID() + "@trestle.test";
        await(cluster.node(0).accounts.add(lookalike, "a-long-password", false));
        RoomRows.persistentRoom(tables, room("visitor"), Map.of(gone, Affiliation.OWNER));
        RoomRows.persistentRoom(tables, room("ownerless"), Map.of());
        RoomRows.persistentRoom(tables, room("invented"), Map.of("nobody@trestle.test", Affiliation.MEMBER));
        RoomRows.persistentRoom(
                tables, room("kept1"), Map.of(gone, Affiliation.OWNER, "bob@trestle.test", Affiliation.OWNER));
        RoomRows.persistentRoom(tables, room("kept2"), Map.of("bob@trestle.test", Affiliation.MEMBER));
        RoomRows.persistentRoom(tables, room("kept3"), Map.of(lookalike, Affiliation.OWNER));
        RoomRows.persistentRoom(tables, room("kept4"), Map.of("deleted@trestle.test", Affiliation.OWNER));
        await(new AffiliationCleaner(tables, Runnable::run).removeDeleted("deleted@trestle.test"::equals));
        commit(Change.of().put("of-room.names", room("kept1") + "/" + gone, new byte[] {'n'}));

        advance(CLEANUP_PERIOD);

        assertEquals(
                List.of("kept1@" + SERVICE, "kept2@" + SERVICE, "kept3@" + SERVICE, "kept4@" + SERVICE), addresses());
        assertEquals(
                1,
                Objects.requireNonNull(directory.describe(room("kept1")))
                        .affiliations()
                        .size());
        assertEquals(List.of(), tables.rows("of-room.names"));
    }

    private List<Peer> crowd(BareJid room) throws Exception {
        List<Peer> crowd = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            crowd.add(account("user" + i));
            assertDone(presence(crowd.get(i), room, 50_000));
        }
        write("of-room.names", 1_000, i -> room + "/" + i + LONG, new byte[] {'n'});
        return crowd;
    }

    @Test
    void anOwnerDestroysARoomThatDoesNotFitIntoOneCommand() throws Exception {
        List<Peer> crowd = crowd(room("large"));
        String reason = "r".repeat(60_000);

        assertDone(set(
                crowd.get(0),
                room("large"),
                "<query xmlns='" + MUC + "#owner'><destroy><reason>" + reason + "</reason></destroy></query>"));
        advance(Duration.ofSeconds(1));

        assertEquals(0, rows());
        for (Peer each : crowd.subList(1, crowd.size())) {
            assertEquals(
                    room("large") + "/" + each.jid.local(),
                    String.valueOf(reads(each, reason).from()));
        }
    }

    @Test
    void anOperatorDestroysARoomThatDoesNotFitIntoOneCommand() throws Exception {
        List<Peer> crowd = crowd(room("large"));
        presence(account("alice"), room("a-small-one"), 0);
        assertEquals(room("large").toString(), directory.list(SERVICE).get(0).address(), "the largest is first");
        String identity = Objects.requireNonNull(directory.identity(room("large")));

        for (Change step; (step = directory.nextDestructionStep(room("large"), identity, "spam")) != null; ) {
            await(tables.commit(step));
        }

        assertEquals(List.of("a-small-one@" + SERVICE), addresses());
        assertEquals(List.of(), tables.rows("of-room.names"));
        for (Peer each : crowd) {
            reads(each, "<reason>spam</reason>");
        }
    }

    @Test
    void aFailedCleanupRaisesAnAlarmAndIsRetried() throws Exception {
        write("room-events", 100, i -> room("r" + i) + "/-", RoomRows.noEvents());
        cluster.nodes.forEach(node -> cluster.log().cut(node.id, true));

        advance(CLEANUP_PERIOD);
        assertEquals(1, failing());
        cluster.nodes.forEach(node -> cluster.log().cut(node.id, false));
        advance(Duration.ofSeconds(3));

        assertEquals(0, rows());
        assertEquals(0, failing());
    }

    private double failing() {
        return cluster.node(0)
                .registry
                .get(BackgroundTaskHealth.FAILING_METER)
                .tag(BackgroundTaskHealth.TAG, "room-cleanup")
                .gauge()
                .value();
    }
}
