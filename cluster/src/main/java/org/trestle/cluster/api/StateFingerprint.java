package org.trestle.cluster.api;

/**
 * A digest of a node's whole replicated state. Nodes that have applied the same index have the same digest.
 *
 * @param index the last log index that the node has applied
 * @param digest SHA-256 over tables, session directory and members, in hexadecimal
 */
public record StateFingerprint(long index, String digest) {}
