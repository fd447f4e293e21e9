package org.trestle.base.prep;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.SplittableRandom;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import rocks.xmpp.precis.PrecisProfiles;

final class OpaqueStringProfileTest {

    /** Joiners, variation selectors, marks for direction, an odd filler, private use, and an emoji of Unicode 14. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "Anna \u2764\ufe0f",
                "\ud83d\udc69\u200d\ud83d\udc69\u200d\ud83d\udc67 Familie",
                "\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645",
                "\u200f\u05d3\u05e0\u05d4\u200f",
                "\u2068Anna\u2069",
                "Anna\u3164",
                "\uf8ff Anna",
                "\ud83e\udee0",
                "J\ufffdrgen",
                "so\u00adft"
            })
    void personalNamesAreUnchanged(String name) {
        assertEquals(name, OpaqueStringProfile.enforced(name));
    }

    @ParameterizedTest
    @CsvSource({"e\u0301, \u00e9", "a\u00a0b, a b", "a\u3000b, a b", "\ud83e\udee0e\u0301, \ud83e\udee0\u00e9"})
    void equivalentTextsAreNormalizedIdentically(String typed, String text) {
        assertEquals(text, OpaqueStringProfile.enforced(typed));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\nb", "\u0000", "\u0085", "a\u2028b", "\ud83e", "\u001b[2J"})
    void controlCharactersAndSurrogatesAreRefused(String text) {
        String why =
                String.valueOf(assertThrows(IllegalArgumentException.class, () -> OpaqueStringProfile.enforced(text))
                        .getMessage());
        assertTrue(why.chars().noneMatch(Character::isISOControl), why);
    }

    /** Accounts and sessions that were prepared strictly by RFC 8265 keep their text. */
    @Test
    void agreesWithOpaqueString() {
        int taken = 0;
        for (int seed = 0; seed < 20_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            StringBuilder text = new StringBuilder();
            for (int n = random.nextInt(4); n >= 0; n--) {
                text.appendCodePoint(random.nextInt(random.nextBoolean() ? 0x370 : 0x20000));
            }
            String opaque;
            try {
                opaque = PrecisProfiles.OPAQUE_STRING.enforce(text);
            } catch (IllegalArgumentException refused) {
                continue;
            }
            if (text.codePoints().allMatch(Unicode13Repertoire::has)) {
                taken++;
                assertEquals(opaque, OpaqueStringProfile.enforced(text.toString()), "seed " + seed);
            }
        }
        assertTrue(taken > 5_000, "compared: " + taken);
    }

    /** Stored names depend on the table, so it must never change. The digest is that of the characters which Java 17 knows. */
    @Test
    void theUnicodeTableIsThatOfUnicode13() {
        CRC32 digest = new CRC32();
        for (int point = 0; point <= Character.MAX_CODE_POINT; point++) {
            boolean isInTable = Unicode13Repertoire.has(point);
            digest.update(isInTable ? 1 : 0);
            assertTrue(Character.isDefined(point) || !isInTable, Integer.toHexString(point));
        }
        assertEquals(3266019918L, digest.getValue());
        assertTrue(Unicode13Repertoire.has('a')
                && !Unicode13Repertoire.has(0x378)
                && Unicode13Repertoire.has(0x37a)
                && !Unicode13Repertoire.has(0x1fae0));
    }
}
