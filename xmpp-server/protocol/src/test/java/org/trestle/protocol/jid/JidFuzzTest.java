package org.trestle.protocol.jid;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;

/** Fuzzes the JID parser. Runs the corpus, or generates new inputs with {@code JAZZER_FUZZ=1}. */
@Tag("slow")
@Tag("selection")
final class JidFuzzTest {

    @FuzzTest(maxDuration = "60s")
    void anyTextIsAJidOrIsNot(byte[] input) {
        Jid jid = Jid.parse(new String(input, StandardCharsets.UTF_8));
        if (jid != null) {
            assertEquals(jid, Jid.of(jid.toString()));
            assertEquals(jid.bare(), jid.bare().bare());
            assertEquals(jid.domain(), Jid.canonicalDomain(jid.domain()));
            assertTrue(jid.toString().getBytes(StandardCharsets.UTF_8).length <= 3 * Jid.MAX_PART_BYTES + 2);
        }
    }
}
