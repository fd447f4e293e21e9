package org.trestle.cluster.api;

import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * A node's identity, generated randomly with its log and stored beside it. It is not an address and never outlives the
 * log: a node that leaves or loses its disk gets a new ID.
 *
 * @param value 16 lower-case hexadecimal digits
 */
public record NodeId(String value) implements Comparable<NodeId> {

    public NodeId {
        if (!isValid(value)) {
            throw new IllegalArgumentException("a node id is 16 hexadecimal digits, not \"" + value + "\"");
        }
    }

    /**
     * Returns whether the text is a valid node ID. The check avoids a regular expression, because it runs for every
     * member at every log entry.
     */
    private static boolean isValid(String value) {
        boolean has = value.length() == 16;
        for (int i = 0; has && i < value.length(); i++) {
            char c = value.charAt(i);
            has = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
        }
        return has;
    }

    /** Generates a new, unique ID. */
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
