package org.trestle.feature.muc.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class RecentMessagesTest {
    private static final byte[] WORDS = {1};

    private final RecentMessages lately = new RecentMessages();

    @Test
    void detectsAnyNumberOfDuplicatesAndAcceptsMissingMessages() {
        int first = Integer.MAX_VALUE - 450;
        for (int i = 0; i < 500; i++) {
            assertTrue(i == 490 || lately.isNew(first + i, "", WORDS));
        }
        lately.sessionMoved();
        for (int i = 0; i < 510; i++) {
            assertEquals(i == 490 || i >= 500, lately.isNew(first + i, "", WORDS));
        }
    }

    @Test
    void theRingKeepsItsNumbersWhileItGrows() {
        lately.sessionMoved();
        for (int number = 2; number <= 250; number += 2) {
            assertTrue(lately.isNew(number, "", WORDS));
            assertEquals(number, lately.lastNumber());
            for (int earlier = 1; earlier <= number; earlier++) {
                assertEquals(earlier % 2 == 0, lately.contains(earlier, "", WORDS));
            }
        }
    }

    @Test
    void unnumberedMessagesAreMatchedByIdAndContent() {
        assertTrue(lately.isNew(0, "a", WORDS));
        lately.sessionMoved();
        assertFalse(lately.isNew(0, "a", WORDS));
        assertFalse(lately.isNew(7, "a", WORDS));
        assertTrue(lately.isNew(0, "b", WORDS));
    }

    @Test
    void aCopyIsRecognizedAfterAnyNumberOfLaterMessages() {
        lately.sessionMoved();
        for (int number = 1; number <= 1_000; number++) {
            assertTrue(lately.isNew(number, "", WORDS));
        }
        assertFalse(lately.isNew(1, "", WORDS));
    }
}
