package org.trestle.store;

/**
 * A record read from an archive, with its ID in that archive.
 *
 * @param time milliseconds since 1970; never lower than that of the previous record
 * @param peer the JID of the conversation partner, from the record's {@link ArchiveEntry}
 */
public record ArchiveRecord(String id, long time, String peer, byte[] payload) {}
