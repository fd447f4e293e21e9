package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertRefused;
import static org.trestle.server.RoomClients.MUC;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.LimitedResource;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.StateFullException;
import org.trestle.feature.muc.RoomBudgetFixture;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.feature.offline.OfflineStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.c2s.BindResult;

/** Anonymous users and guests cannot use up what belongs to accounts. */
final class TemporaryUsersTest extends RoomBudgetFixture {
    private static final String OFFLINE = "of-account.offline";

    private BareJid offlineAccount(String name) throws Exception {
        BareJid jid = BareJid.of(name + "@" + TestCluster.DOMAIN);
        await(cluster.node(0).accounts.add(jid.toString(), "a-long-password", false));
        return jid;
    }

    private void fill(String table, LimitedResource share, int percent) throws Exception {
        long bytes = tables.use(share).limit() / 100 * percent;
        for (int row = 0; tables.use(share).bytes() < bytes; row++) {
            commit(Change.of().put(table, "filler" + row, new byte[100_000]));
        }
    }

    @Test
    void theyHaveTheirOwnQuotaOfOfflineMessages() throws Exception {
        BareJid carol = offlineAccount("carol");
        for (Peer visitor : List.of(anonymous(), guest("guest1"))) {
            for (int i = 0; i < 200; i++) {
                visitor.chat(carol, "spam " + i);
            }
            cluster.settle();
        }
        assertEquals(20, tables.rows(OFFLINE).size());

        Peer alice = account("alice");
        for (int i = 0; i < 200; i++) {
            alice.chat(carol, "news " + i);
        }
        cluster.settle();

        assertEquals(220, tables.rows(OFFLINE).size());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theyLeaveHalfOfTheirTenthOfTheOfflineStoreToOtherSenders() throws Exception {
        Peer visitor = anonymous();
        for (int i = 0; i < 12; i++) {
            visitor.chat(offlineAccount("user" + i), "x".repeat(60_000));
        }
        cluster.settle();

        assertEquals(4, tables.rows(OFFLINE).size());
        assertTrue(refusals(OfflineStore.OFFLINE_ANONYMOUS) > 0);

        BareJid guest = BareJid.of("absent@" + TestCluster.DOMAIN);
        await(cluster.node(0)
                .accounts
                .addGuest(
                        guest.toString(),
                        "a-long-password",
                        cluster.timers.now().plusSeconds(3600)));
        account("alice").chat(guest, "x".repeat(60_000));
        cluster.settle();
        assertEquals(5, tables.rows(OFFLINE).size());
    }

    @Test
    void theirInvitationsAreNotStored() throws Exception {
        BareJid carol = offlineAccount("carol");
        String invitation = "<x xmlns='" + MUC + "#user'><invite to='" + carol + "'/></x>";
        for (Peer host : List.of(anonymous(), account("alice"))) {
            presence(host, room("party"), 0);
            RoomFixture.sends(host, Message.Type.NORMAL, room("party").toString(), invitation);
            cluster.settle();
        }

        assertEquals(1, tables.rows(OFFLINE).size(), "only that of the account");
    }

    @Test
    void aGuestNeitherRequestsSubscriptionsNorKeepsARoster() throws Exception {
        BareJid carol = offlineAccount("carol");
        Peer guest = guest("guest1");

        guest.send(Presence.of(Presence.Type.SUBSCRIBE, null, carol));
        assertRefused(Condition.NOT_ALLOWED, guest.expect());
        assertRefused(
                Condition.NOT_ALLOWED,
                set(
                        guest,
                        (BareJid) guest.jid.bare(),
                        "<query xmlns='jabber:iq:roster'><item jid='" + carol + "'/></query>"));

        assertEquals(List.of(), tables.rows("of-account.rosters"));
    }

    @Test
    void guestsLeaveRoomForTheAccountsOfOperators() throws Exception {
        fill(".staged", StateBudgets.STATE_ACCOUNTS, 50);

        ExecutionException refusal = assertThrows(ExecutionException.class, () -> guest("guest1"));

        assertTrue(refusal.getCause() instanceof StateFullException, refusal::toString);
        assertTrue(cluster.node(0).accounts.exists(offlineAccount("carol").toString()));
    }

    @Test
    void anonymousSessionsLeaveRoomInTheDirectory() throws Exception {
        long share = tables.use(StateBudgets.STATE_SESSIONS).limit();
        for (int i = 0; tables.use(StateBudgets.STATE_SESSIONS).bytes() < share / 100 * 71; i++) {
            await(cluster.node(0).directory.bind("filler" + i + "@elsewhere.test", "r", "s" + i, new byte[16_000]));
        }

        Peer visitor = new Peer(cluster.loop(), BareJid.of(UUID.randomUUID() + "@" + TestCluster.DOMAIN));

        assertTrue(visitor.bind(cluster.node(0), "web") instanceof BindResult.Refused);
        assertDone(presence(account("alice"), room("team"), 0));
    }
}
