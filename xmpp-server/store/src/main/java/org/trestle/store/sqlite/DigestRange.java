package org.trestle.store.sqlite;

import org.jspecify.annotations.Nullable;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;

/** A part of the store that is small enough to be read in one task, and whose digest the nodes compare. */
public sealed interface DigestRange {

    /** The content of the records whose sequence numbers are above {@code after} and at most {@code through}. */
    record Records(long after, long through) implements DigestRange {}

    /**
     * The numbers of records that the owners in a range of names have. A replica counts a record when it stores it, so
     * these numbers are still correct after a damaged page has lost the record.
     *
     * @param through the last name, or null for all remaining owners
     */
    record Counters(String after, @Nullable String through) implements DigestRange {}

    default StoreEncoder write(StoreEncoder out) {
        if (this instanceof Records records) {
            return out.flag(true).number(records.after()).number(records.through());
        }
        Counters counters = (Counters) this;
        return out.flag(false).text(counters.after()).optionalText(counters.through());
    }

    static DigestRange read(StoreDecoder in) {
        return in.flag() ? new Records(in.number(), in.number()) : new Counters(in.text(), in.optionalText());
    }
}
