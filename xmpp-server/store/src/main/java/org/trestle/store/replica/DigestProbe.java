package org.trestle.store.replica;

import java.util.Arrays;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.StoreDecoder;
import org.trestle.store.codec.StoreEncoder;
import org.trestle.store.sqlite.DigestRange;

/**
 * A notice in the Raft log that makes every node compute the digest of a range when it applies the notice, and thus at
 * the same log position.
 *
 * @param id the random number under which the nodes keep the result
 */
record DigestProbe(long id, DigestRange range) {

    private static final String TOPIC = "store-digest";

    /** The encoding of a probe without a payload. All but its last byte, the payload's length, begin every probe. */
    private static final byte[] EMPTY = OperationCodec.encode(new StoreOperation.Notice(TOPIC, new byte[0]));

    StoreOperation toOperation() {
        return new StoreOperation.Notice(
                TOPIC, range.write(new StoreEncoder(64).number(id)).toBytes());
    }

    /** Returns whether an encoded operation is a probe, without decoding it. */
    static boolean matches(byte[] encoded) {
        int prefix = EMPTY.length - 1;
        return encoded.length > prefix && Arrays.equals(encoded, 0, prefix, EMPTY, 0, prefix);
    }

    static DigestProbe decode(byte[] encoded) {
        StoreDecoder in = new StoreDecoder(((StoreOperation.Notice) OperationCodec.decode(encoded)).payload());
        return new DigestProbe(in.number(), DigestRange.read(in));
    }
}
