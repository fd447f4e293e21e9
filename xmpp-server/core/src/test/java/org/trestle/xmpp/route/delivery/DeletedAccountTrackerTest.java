package org.trestle.xmpp.route.delivery;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.jid.Jid;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.session.Sessions;

final class DeletedAccountTrackerTest {
    private static final Jid ALICE = Jid.of("alice@" + TestCluster.DOMAIN);
    private static final Jid BOB = Jid.of("bob@" + TestCluster.DOMAIN);
    private static final String PASSWORD = "a password that is good";
    private static final int ACCOUNTS_PER_COMMIT = 512;

    private final TestCluster cluster = new TestCluster(1);
    private final TestCluster.Node node = cluster.node(0);
    private final DeletedAccountTracker tracker = new DeletedAccountTracker(node.tables, node.directory);

    DeletedAccountTrackerTest() throws Exception {
        add(ALICE);
        add(BOB);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Test
    void aNameBelongsToItsFormerOwnerUntilItIsUsedAgain() throws Exception {
        await(node.accounts.del(ALICE.toString()));
        long afterDeletion = node.directory.appliedIndex();
        add(ALICE);

        assertTrue(tracker.wasSentToDeletedAccount(ALICE, afterDeletion));
        assertFalse(tracker.wasSentToDeletedAccount(ALICE, node.directory.appliedIndex()));
        assertFalse(tracker.wasSentToDeletedAccount(BOB, afterDeletion));
    }

    @Test
    void aForgottenDeletionStillProtectsTheFormerOwner() throws Exception {
        long sent = node.directory.appliedIndex();
        await(node.accounts.del(ALICE.toString()));
        add(ALICE);
        byte[] row = node.tables.get(Sessions.ACCOUNTS, BOB.toString()).value();
        for (int first = 0; first < DeletedAccountTracker.MAX_ACCOUNTS; first += ACCOUNTS_PER_COMMIT) {
            Change.Builder additions = Change.of();
            Change.Builder deletions = Change.of();
            for (int i = first; i < first + ACCOUNTS_PER_COMMIT; i++) {
                additions.put(Sessions.ACCOUNTS, i + "@" + TestCluster.DOMAIN, row);
                deletions.delete(Sessions.ACCOUNTS, i + "@" + TestCluster.DOMAIN);
            }
            await(node.tables.commit(additions.build()));
            await(node.tables.commit(deletions.build()));
        }

        assertTrue(tracker.wasSentToDeletedAccount(ALICE, sent));
        assertFalse(tracker.wasSentToDeletedAccount(BOB, sent));
    }

    private void add(Jid account) throws Exception {
        await(node.accounts.add(account.toString(), PASSWORD, false));
    }
}
