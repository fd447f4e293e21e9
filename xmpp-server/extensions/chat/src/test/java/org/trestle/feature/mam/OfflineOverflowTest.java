package org.trestle.feature.mam;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.page;
import static org.trestle.feature.muc.RoomFixture.reads;
import static org.trestle.server.TestCluster.await;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.server.Peer;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;

/** Archived messages beyond the offline quota reach a client that does not read its archive. */
final class OfflineOverflowTest extends ArchiveFixture {
    private static final String MARKERS = "of-account.offline-overflow";
    private static final int QUOTA = 200;

    private void sendWhileOffline(int messages) throws Exception {
        bobLeaves();
        for (int i = 0; i < messages; i++) {
            alice.chat(Jid.of(BOB), "m" + i);
        }
        alice.expectNothing();
    }

    private Peer login() throws Exception {
        return cluster.node(2).client("bob", "b");
    }

    private static void expect(Peer client, int from, int to) throws Exception {
        for (int i = from; i < to; i++) {
            client.expectMessage("m" + i);
        }
    }

    private long waitingOnDisk() throws Exception {
        cluster.settle();
        return await(cluster.node(0)
                        .store
                        .query(ArchiveQuery.of(new ArchiveIdentifier(BOB, "offline"))
                                .build()))
                .total();
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void allArriveOnceAndInOrderOnePageForEachConfirmation() throws Exception {
        sendWhileOffline(2 * QUOTA + 10);

        Peer again = login().available(0);
        expect(again, 0, 2 * QUOTA);
        Iq ping = (Iq) again.expect();
        assertEquals(QUOTA + 10, waitingOnDisk());
        again.send(ping.result());
        expect(again, 2 * QUOTA, 2 * QUOTA + 10);
        again.closeStream();

        assertEquals(0, waitingOnDisk());
        assertEquals(0, cluster.node(0).tables.size(MARKERS));
        login().available(0).expectNothing();
    }

    @Test
    void aClientThatVanishesWithoutConfirmingGetsThemAgain() throws Exception {
        sendWhileOffline(QUOTA + 2);
        expect(login().available(0), 0, QUOTA + 2);

        Peer replacement = login().available(0);

        expect(replacement, 0, QUOTA + 1);
        Stanza last = reads(replacement, "m" + (QUOTA + 1));
        assertHas("urn:xmpp:delay", last);
        assertEquals(idBy(BOB, last), archivedIds(replacement).get(QUOTA + 1));
    }

    @Test
    void aMessageThatIsTooLargeForARowArrivesBeforeTheLaterOnes() throws Exception {
        bobLeaves();
        String large = "x".repeat(300 << 10);
        alice.chat(Jid.of(BOB), large).expectNothing();
        alice.chat(Jid.of(BOB), "small").expectNothing();

        Peer again = login().available(0);

        again.expectMessage(large);
        again.expectMessage("small");
    }

    @Test
    void aClientThatCatchesUpFromItsArchiveGetsNoCopies() throws Exception {
        sendWhileOffline(QUOTA + 2);
        Peer again = login();

        assertEquals("m0", found(again, page("<max>1</max>")));

        again.available(0).expectNothing();
        assertEquals(0, waitingOnDisk());
    }

    @Test
    void aQueryForTheLastPageLeavesTheOtherCopies() throws Exception {
        sendWhileOffline(QUOTA + 2);
        Peer again = login();

        assertEquals("m" + (QUOTA + 1), found(again, page("<max>1</max><before/>")));

        expect(again.available(0), 0, QUOTA + 1);
        again.expectNothing();
    }

    @Test
    void copiesThatTheArchiveHasLostSurviveACatchUp() throws Exception {
        sendWhileOffline(QUOTA + 2);
        await(cluster.node(0)
                .store
                .write()
                .trim(ArchiveIdentifier.messagesOf(BOB), Long.MAX_VALUE)
                .commit());
        Peer again = login();

        assertEquals(".", found(again, ""));

        expect(again.available(0), 0, QUOTA + 2);
    }
}
