package org.trestle.cluster.api;

import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * A node's identity: random, made together with its log and kept beside it. It is not an address, and it never outlives
 * its log: a node that left, or lost its disk, gets a new one.
 *
 * @param value 16 lower-case hexadecimal digits
 */
public record NodeId(String value) implements Comparable<NodeId> {

    public NodeId {
        if (!hasShape(value)) {
            throw new IllegalArgumentException("a node id is 16 hexadecimal digits, not \"" + value + "\"");
        }
    }

    /** Asked for each member at each entry of the log. */
    private static boolean hasShape(String value) {
        boolean has = value.length() == 16;
        for (int i = 0; has && i < value.length(); i++) {
            char c = value.charAt(i);
            has = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
        }
        return has;
    }

    /** A fresh identity that no other node has. */
    public static NodeId random(SecureRandom random) {
        byte[] bytes = new byte[8];
        random.nextBytes(bytes);
        return new NodeId(HexFormat.of().formatHex(bytes));
    }

    @Override
    public int compareTo(NodeId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }
}
