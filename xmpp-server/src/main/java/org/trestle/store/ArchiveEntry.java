package org.trestle.store;

/**
 * Places a record in one archive.
 *
 * @param peer the normalized JID, bare or full, by which queries can filter; may be empty
 */
public record ArchiveEntry(ArchiveName archive, String peer) {}
