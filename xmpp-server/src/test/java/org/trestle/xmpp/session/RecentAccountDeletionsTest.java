package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class RecentAccountDeletionsTest {
    @Test
    void aForgottenDeletionFailsClosedOnlyForOlderLogins() {
        RecentAccountDeletions deletions = new RecentAccountDeletions();
        deletions.add("kim@x");
        assertTrue(deletions.isDeletedSince("kim@x", 0));
        assertFalse(deletions.isDeletedSince("ann@x", 0));

        for (int i = 0; i < RecentAccountDeletions.MAX_ACCOUNTS; i++) {
            deletions.add("guest" + i + "@x");
        }

        assertTrue(deletions.isDeletedSince("kim@x", 0));
        assertFalse(deletions.isDeletedSince("kim@x", 1));
    }
}
