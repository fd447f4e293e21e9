package org.trestle.xmpp.route.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.delivery.DeliveredPresenceIndex.Watcher;

final class DeliveredPresenceIndexTest {
    private static final PresenceSenderIdentity ALICE =
            new PresenceSenderIdentity(Jid.of("alice@trestle.test/a"), "s8");
    private static final PresenceSenderIdentity CAROL =
            new PresenceSenderIdentity(Jid.of("carol@trestle.test/c"), "s9");
    private static final Watcher BOB = new Watcher("s1", Jid.of("bob@trestle.test/b"));
    private static final Watcher DAVE = new Watcher("s2", Jid.of("dave@trestle.test/d"));

    private final ResourceBudget budget =
            new ResourceBudget(SessionBudgets.PRESENCE_TRACKING, 10_000, new SimpleMeterRegistry());
    private final DeliveredPresenceIndex ledger = new DeliveredPresenceIndex(2, budget);

    @Test
    void removingASenderReturnsEachRecipientOnce() {
        add(ALICE, BOB);
        add(ALICE, BOB);
        add(ALICE, DAVE);
        assertEquals(Set.of(BOB, DAVE), removeSender(ALICE));
        assertEquals(Set.of(), removeSender(ALICE));
        assertEquals(0, ledger.size());
    }

    @Test
    void aRemovedEntryIsNotReturnedAgain() {
        add(ALICE, BOB);
        assertTrue(ledger.remove(ALICE, BOB));
        assertFalse(ledger.remove(ALICE, BOB));
        assertEquals(Set.of(), removeSender(ALICE));
    }

    @Test
    void aRecipientThatLeftIsRemovedEverywhere() {
        add(ALICE, BOB);
        add(CAROL, BOB);
        add(CAROL, DAVE);
        ledger.removeAudience("s1");
        assertEquals(Set.of(DAVE), removeSender(CAROL));
        assertEquals(0, ledger.size());
    }

    @Test
    void sendersPerRecipientAreBounded() {
        assertTrue(add(ALICE, BOB));
        assertTrue(add(CAROL, BOB));
        assertFalse(add(new PresenceSenderIdentity(Jid.of("eve@trestle.test/e"), ""), BOB));
        assertTrue(add(ALICE, BOB));
        removeSender(ALICE);
        assertTrue(add(new PresenceSenderIdentity(Jid.of("eve@trestle.test/e"), ""), BOB));
    }

    private boolean add(PresenceSenderIdentity from, Watcher receiver) {
        return ledger.add(
                from,
                receiver,
                Priority.ACCOUNT,
                () -> Principal.account(from.jid().bare().toString()));
    }

    private int addUntilRefused(PresenceSenderIdentity from) {
        int added = 0;
        while (add(from, new Watcher(from.session() + "-" + added, BOB.to()))) {
            added++;
        }
        return added;
    }

    @Test
    void oneAccountLeavesRoomForTheContactsOfAnother() {
        int first = addUntilRefused(ALICE);
        assertTrue(budget.used() < budget.limit() * 6 / 10, budget.used() + " bytes");
        assertTrue(addUntilRefused(CAROL) > 5);
        removeSender(ALICE);
        removeSender(CAROL);
        assertEquals(0, budget.used());
        assertEquals(first, addUntilRefused(ALICE));
    }

    private Set<DeliveredPresenceIndex.Watcher> removeSender(PresenceSenderIdentity from) {
        Set<DeliveredPresenceIndex.Watcher> watchers = Set.copyOf(ledger.watchersOf(from));
        watchers.forEach(each -> ledger.remove(from, each));
        return watchers;
    }
}
