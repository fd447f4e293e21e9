package org.trestle.store;

/**
 * A record as one archive lists it.
 *
 * @param time milliseconds since 1970; never lower than that of the previous record
 * @param peer the peer of the record's {@link ArchiveEntry}
 */
public record ArchiveRecord(String id, long time, String peer, byte[] payload) {}
