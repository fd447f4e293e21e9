package org.trestle.xmpp.endpoint.duplicate;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * Converts the journal of fingerprints that a session of release 1.4.0 has from feature level 9, until it receives a stanza while
 * it is settled. The result is an empty {@link ReplayJournal} that continues with unused numbers. No new stanza is therefore
 * taken for a duplicate, but a resent one may arrive twice.
 */
public final class FingerprintJournalCodec {
    private FingerprintJournalCodec() {}

    /** @param settled the position up to which the session's stanzas are settled */
    public static ReplayJournal read(ByteBuf in, int settled) {
        int offset = in.readInt();
        ReplayJournal journal = new ReplayJournal(offset);
        journal.avoid(settled + offset, settled);
        readEntries(in, journal, settled); // These are the unacknowledged stanzas since the last move.
        readEntries(in, journal, settled); // These are the earlier ones that the client may still resend.
        return journal;
    }

    /** Applies the record of one more stanza. Without a journal, it only consumes the record. */
    public static void applyAdded(ByteBuf in, @Nullable ReplayJournal journal, int settled) {
        int number = readEntry(in);
        StanzaCodec.number(in); // This is the number of stanzas that the client may still resend.
        if (journal != null) {
            journal.avoid(number, settled);
        }
    }

    /** Writes the empty journal that precedes a {@link ReplayJournal} in a transfer. */
    public static void writeEmpty(ByteBuf out) {
        StanzaCodec.number(out.writeInt(0), 0);
        StanzaCodec.number(out, 0);
    }

    private static void readEntries(ByteBuf in, ReplayJournal journal, int settled) {
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            journal.avoid(readEntry(in), settled);
        }
    }

    /** Returns the sequence number, which lies between the stanza's position and its fingerprint. */
    private static int readEntry(ByteBuf in) {
        int number = in.skipBytes(Integer.BYTES).readInt();
        in.skipBytes(Long.BYTES);
        return number;
    }
}
