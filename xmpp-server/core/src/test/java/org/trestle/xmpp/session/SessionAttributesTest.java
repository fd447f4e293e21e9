package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import org.junit.jupiter.api.Test;

final class SessionAttributesTest {
    private static final SessionAttribute<Boolean> FLAG = SessionAttribute.flag("urn:xmpp:blocking");
    private static final SessionAttribute<String> TEXT = SessionAttribute.of("text", "", text -> text, text -> text);

    private final SessionAttributes attributes = new SessionAttributes();

    @Test
    void onlyAChangeIsReportedAndDefaultsAreNotStored() {
        assertFalse(attributes.put(FLAG, false));
        assertTrue(attributes.put(FLAG, true));
        assertFalse(attributes.put(FLAG, true));
        assertTrue(attributes.put(FLAG, false));
        assertEquals(Set.of(), attributes.entriesExcept());
        assertEquals(-1, attributes.get(SessionAttribute.ROSTER_VERSION));
    }

    /** Earlier releases replicate a flag as its namespace. */
    @Test
    void aFlagIsEncodedAsItsName() {
        attributes.put(FLAG, true);
        attributes.put(SessionAttribute.ROSTER_VERSION, 7L);
        assertEquals(
                Set.of("urn:xmpp:blocking"),
                attributes.entriesExcept(SessionAttribute.ROSTER_VERSION, SessionAttribute.MOTD_SENT));
    }

    @Test
    void knownAndUnknownEntriesSurviveAMove() {
        Set<String> entries = Set.of("urn:xmpp:blocking", "text=a=b", "later-flag", "later-value=1");
        attributes.putEntries(entries);
        assertTrue(attributes.get(FLAG));
        assertEquals("a=b", attributes.get(TEXT));
        assertEquals(entries, attributes.entriesExcept());
    }

    @Test
    void aNameMustNotContainTheSeparator() {
        assertThrows(IllegalArgumentException.class, () -> SessionAttribute.flag("a=b"));
    }
}
