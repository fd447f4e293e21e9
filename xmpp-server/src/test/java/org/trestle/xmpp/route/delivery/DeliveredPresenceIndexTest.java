package org.trestle.xmpp.route.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.budget.LimitedResource;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.budget.ResourceBudget;
import org.trestle.xmpp.jid.Jid;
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
            new ResourceBudget(LimitedResource.PRESENCE_TRACKING, 10_000, new SimpleMeterRegistry());
    private final DeliveredPresenceIndex ledger = new DeliveredPresenceIndex(2, budget);

    @Test
    void removingASenderReturnsEachRecipientOnce() {
        ledger.add(ALICE, BOB, Priority.ACCOUNT);
        ledger.add(ALICE, BOB, Priority.ACCOUNT);
        ledger.add(ALICE, DAVE, Priority.ACCOUNT);
        assertEquals(Set.of(BOB, DAVE), ledger.removeSender(ALICE));
        assertEquals(Set.of(), ledger.removeSender(ALICE));
        assertEquals(0, ledger.size());
    }

    @Test
    void aRemovedEntryIsNotReturnedAgain() {
        ledger.add(ALICE, BOB, Priority.ACCOUNT);
        assertTrue(ledger.remove(ALICE, BOB));
        assertFalse(ledger.remove(ALICE, BOB));
        assertEquals(Set.of(), ledger.removeSender(ALICE));
    }

    @Test
    void aRecipientThatLeftIsRemovedEverywhere() {
        ledger.add(ALICE, BOB, Priority.ACCOUNT);
        ledger.add(CAROL, BOB, Priority.ACCOUNT);
        ledger.add(CAROL, DAVE, Priority.ACCOUNT);
        ledger.removeAudience("s1");
        assertEquals(Set.of(DAVE), ledger.removeSender(CAROL));
        assertEquals(0, ledger.size());
    }

    @Test
    void sendersPerRecipientAreBounded() {
        assertTrue(ledger.add(ALICE, BOB, Priority.ACCOUNT));
        assertTrue(ledger.add(CAROL, BOB, Priority.ACCOUNT));
        assertFalse(ledger.add(new PresenceSenderIdentity(Jid.of("eve@trestle.test/e"), ""), BOB, Priority.ACCOUNT));
        assertTrue(ledger.add(ALICE, BOB, Priority.ACCOUNT));
        ledger.removeSender(ALICE);
        assertTrue(ledger.add(new PresenceSenderIdentity(Jid.of("eve@trestle.test/e"), ""), BOB, Priority.ACCOUNT));
    }
}
