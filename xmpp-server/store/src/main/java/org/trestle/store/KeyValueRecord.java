package org.trestle.store;

/**
 * A value under a key.
 *
 * @param value empty if the query did not ask for values
 * @param size the size of the value in bytes
 * @param sequence the number of the operation that wrote the value; a later write has a higher number
 * @param time when the value was written, in milliseconds since 1970
 */
public record KeyValueRecord(String key, byte[] value, int size, long sequence, long time) {
    /**
     * The bytes that each record is charged in addition to its key and value, roughly the size of its index rows. This
     * charge also limits the number of records that fit into a quota.
     */
    private static final int OVERHEAD_BYTES = 128;

    /** Returns how many bytes of its owner's quota a record takes. */
    public static long cost(String key, int valueBytes) {
        return 3L * key.length() + valueBytes + OVERHEAD_BYTES;
    }
}
