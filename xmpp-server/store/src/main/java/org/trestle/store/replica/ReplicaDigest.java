package org.trestle.store.replica;

import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;
import org.trestle.store.sqlite.RangeDigest;

/**
 * One replica's digest of a range.
 *
 * @param position the sequence number of the last operation that the replica had applied
 * @param verified false if the replica has copied records from another node, and has not verified them yet
 * @param damaged whether the replica is known to be damaged
 */
record ReplicaDigest(RangeDigest digest, long position, boolean verified, boolean damaged) {

    void write(StoreEncoder out) {
        out.number(digest.records())
                .number(digest.hash())
                .number(position)
                .flag(verified)
                .flag(damaged);
    }

    static ReplicaDigest read(StoreDecoder in) {
        return new ReplicaDigest(new RangeDigest(in.number(), in.number()), in.number(), in.flag(), in.flag());
    }
}
