package org.trestle.store.sqlite;

/**
 * The digest of a {@link DigestRange}. It covers what queries can return, and not the layout of the file, so it is equal
 * on all intact replicas that have applied the same operations.
 *
 * @param records the number of records in the range
 * @param hash the first 64 bits of a SHA-256 hash
 */
public record RangeDigest(long records, long hash) {}
