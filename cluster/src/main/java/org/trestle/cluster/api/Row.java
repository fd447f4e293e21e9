package org.trestle.cluster.api;

/**
 * One row of a replicated table.
 *
 * @param value the encoded value; shared, so it must not be modified
 * @param version the log index of the entry that wrote it, which is higher than that of every earlier write
 */
public record Row(String table, String key, byte[] value, long version) {}
