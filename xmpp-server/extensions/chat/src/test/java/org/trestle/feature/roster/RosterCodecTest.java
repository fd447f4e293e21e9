package org.trestle.feature.roster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;

/** Pins the stored format, which every release must read and write. */
final class RosterCodecTest {
    private static final SubscriptionStanzaPayload HELLO =
            new SubscriptionStanzaPayload("i", "de", Payload.of(new byte[] {'<', 'x', '/', '>'}));
    private static final String BYTES =
            "0100000002030300036140620006c384f09f998202000167000168040800036340640000043c782f3e0103000365406600043c782f3e0001690002646500016900026465";

    private static Roster read(String hex) {
        return RosterCodec.decode(HexFormat.of().parseHex(hex));
    }

    @Test
    void contactsAndNotices() {
        Roster roster = Roster.EMPTY
                .with(Contact.unknown(Jid.of("a@b"))
                        .listed("\u00c4\ud83d\ude42", List.of("g", "h"))
                        .with(SubscriptionState.BOTH))
                .with(Contact.unknown(Jid.of("c@d")).approved(true).withRequest(HELLO))
                .with(new Roster.Notice(Presence.Type.UNSUBSCRIBED, Jid.of("e@f"), HELLO));
        assertEquals(BYTES, HexFormat.of().formatHex(RosterCodec.encode(roster)));
        assertEquals(List.copyOf(roster.contacts()), List.copyOf(read(BYTES).contacts()));
        assertEquals(roster.notices(), read(BYTES).notices());
    }

    @Test
    void newerOrCorruptRowsAreRefused() {
        assertThrows(IllegalArgumentException.class, () -> read("02" + BYTES.substring(2)));
        String first = BYTES.substring(0, BYTES.length() - 2 * 14);
        for (int cut = 0; cut < BYTES.length(); cut += 2) {
            String damaged = BYTES.substring(0, cut);
            if (damaged.equals(first)) { // Rows of the first version end here, without IDs and languages.
                assertEquals(2, read(damaged).contacts().size());
            } else {
                assertThrows(IllegalArgumentException.class, () -> read(damaged), damaged);
            }
        }
    }
}
