package org.trestle.protocol.xml;

import java.security.SecureRandom;
import java.util.Arrays;

/**
 * Limits the number of distinct element and attribute names in one first-level element. An element with very many names
 * is an attack on the symbol tables of the recipients' parsers. No state is kept between elements.
 */
final class DistinctNameLimiter {
    private static final int SMALL = 64;

    /** The random seed prevents a peer from precomputing names whose hashes collide. */
    private static final int SEED = new SecureRandom().nextInt();

    private int[] hashes = new int[SMALL];
    private int size;

    /** Adds the name between two positions, and throws if that exceeds the limit. */
    void add(byte[] in, int from, int to, int limit) {
        int hash = SEED;
        for (int i = from; i < to; i++) {
            hash = (hash ^ in[i]) * 0x9E3779B1;
            hash ^= hash >>> 15;
        }
        hash = hash == 0 ? 1 : hash;
        int mask = hashes.length - 1;
        int slot = hash >>> 7 & mask;
        while (hashes[slot] != 0) {
            if (hashes[slot] == hash) {
                return;
            }
            slot = slot + 1 & mask;
        }
        if (size == limit) {
            throw XmlViolationException.limit("more than " + limit + " distinct names in one element");
        }
        hashes[slot] = hash;
        size++;
        if (size * 2 > hashes.length) {
            grow();
        }
    }

    private void grow() {
        int[] old = hashes;
        hashes = new int[old.length * 2];
        int mask = hashes.length - 1;
        for (int hash : old) {
            if (hash != 0) {
                int slot = hash >>> 7 & mask;
                while (hashes[slot] != 0) {
                    slot = slot + 1 & mask;
                }
                hashes[slot] = hash;
            }
        }
    }

    void clear() {
        if (hashes.length > SMALL) {
            hashes = new int[SMALL];
        } else if (size > 0) {
            Arrays.fill(hashes, 0);
        }
        size = 0;
    }
}
