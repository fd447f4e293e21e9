package org.trestle.store;

/**
 * Names one archive to which a record is added.
 *
 * @param peer the normalized JID of the conversation partner, bare or full, by which queries can filter; may be empty
 */
public record ArchiveEntry(ArchiveIdentifier archive, String peer) {}
