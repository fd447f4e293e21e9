package org.trestle.cluster.raft;

import java.util.Objects;

/**
 * Replaces the hash code of Atomix's members, which includes the identity of their class. It decides the order of vote requests, so
 * that order must follow from the seed.
 */
public final class SimObjects {
    private SimObjects() {}

    public static int hash(Object... values) {
        int hash = 1;
        for (Object value : values) {
            hash = 31 * hash + (value instanceof Class ? SimWorld.classHash : Objects.hashCode(value));
        }
        return hash;
    }
}
