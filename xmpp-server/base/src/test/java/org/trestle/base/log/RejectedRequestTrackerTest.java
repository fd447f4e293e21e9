package org.trestle.base.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.base.log.RejectedRequestTracker.MAX_ENTRIES;
import static org.trestle.base.log.RejectedRequestTracker.MAX_USERS_PER_ADDRESS;

import org.junit.jupiter.api.Test;

final class RejectedRequestTrackerTest {
    private static final String ADDRESS = "192.0.2.1";

    private final RejectedRequestTracker<String> tracker =
            new RejectedRequestTracker<>(() -> 0, cause -> cause, "list");

    @Test
    void evictedUsersFreeTheirPlacesAtTheirAddress() {
        refuseUsers("old");
        assertEquals(MAX_USERS_PER_ADDRESS + 1, entriesOfTheAddress(), "the further users share one entry");

        for (int i = 0; i < MAX_ENTRIES; i++) {
            tracker.add("password", "2001:db8::" + i, null, "");
        }
        assertEquals(0, entriesOfTheAddress());

        refuseUsers("new");
        assertEquals(MAX_USERS_PER_ADDRESS + 1, entriesOfTheAddress());
        assertEquals(MAX_ENTRIES, tracker.refusals().size());
    }

    private void refuseUsers(String prefix) {
        for (int i = 0; i < 2 * MAX_USERS_PER_ADDRESS; i++) {
            tracker.add("password", ADDRESS, prefix + i, "");
        }
    }

    private long entriesOfTheAddress() {
        return tracker.refusals().stream()
                .filter(refusal -> refusal.address().equals(ADDRESS))
                .count();
    }
}
