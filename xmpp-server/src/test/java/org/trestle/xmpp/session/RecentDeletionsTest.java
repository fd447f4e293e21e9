package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class RecentDeletionsTest {
    @Test
    void aForgottenDeletionFailsClosedOnlyForOlderLogins() {
        RecentDeletions deletions = new RecentDeletions();
        deletions.add("kim@x");
        assertTrue(deletions.isDeletedSince("kim@x", 0));
        assertFalse(deletions.isDeletedSince("ann@x", 0));

        for (int i = 0; i < RecentDeletions.MAX_ACCOUNTS; i++) {
            deletions.add("guest" + i + "@x");
        }

        assertTrue(deletions.isDeletedSince("kim@x", 0));
        assertFalse(deletions.isDeletedSince("kim@x", 1));
    }
}
