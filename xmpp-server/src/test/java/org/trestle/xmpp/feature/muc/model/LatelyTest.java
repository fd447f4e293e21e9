package org.trestle.xmpp.feature.muc.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class LatelyTest {
    private static final byte[] WORDS = {1};

    private final Lately lately = new Lately();

    @Test
    void anyAmountMayComeAgainAndWhatWasMissingIsNew() {
        int first = Integer.MAX_VALUE - 450;
        for (int i = 0; i < 500; i++) {
            assertTrue(i == 490 || lately.isNew(first + i, "", WORDS));
        }
        lately.moves();
        for (int i = 0; i < 510; i++) {
            assertEquals(i == 490 || i >= 500, lately.isNew(first + i, "", WORDS));
        }
    }

    @Test
    void whatCameWithoutANumberIsKnownByIdAndContent() {
        assertTrue(lately.isNew(0, "a", WORDS));
        lately.moves();
        assertFalse(lately.isNew(0, "a", WORDS));
        assertFalse(lately.isNew(7, "a", WORDS));
        assertTrue(lately.isNew(0, "b", WORDS));
    }
}
