package org.trestle.feature.pubsub.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;

/**
 * The set of PEP nodes for which a resource has requested notifications with "+notify" (XEP-0163 4.2). Each node name
 * is stored as a four-byte hash, so that the set fits in the replicated session directory. A hash collision only causes
 * an unwanted notification, which is still subject to the access rules. Immutable.
 */
public final class NotificationInterests {

    /**
     * The maximum number of "+notify" node names per resource; further names are ignored. Clients announce up to about
     * 30.
     */
    public static final int MAX_NAMES = 63;

    /** The sorted hash codes of the names. {@link String#hashCode} is specified, so all nodes and releases agree on it. */
    private final int[] hashes;

    private NotificationInterests(int[] hashes) {
        this.hashes = hashes;
    }

    public static NotificationInterests of(Collection<String> names) {
        return new NotificationInterests(names.stream()
                .mapToInt(String::hashCode)
                .distinct()
                .limit(MAX_NAMES)
                .sorted()
                .toArray());
    }

    public static NotificationInterests decode(byte[] encoded) {
        int[] hashes = new int[encoded.length / Integer.BYTES];
        ByteBuffer.wrap(encoded).asIntBuffer().get(hashes);
        return new NotificationInterests(hashes);
    }

    public byte[] encode() {
        ByteBuffer bytes = ByteBuffer.allocate(hashes.length * Integer.BYTES);
        bytes.asIntBuffer().put(hashes);
        return bytes.array();
    }

    public boolean contains(String name) {
        return Arrays.binarySearch(hashes, name.hashCode()) >= 0;
    }

    public boolean isEmpty() {
        return hashes.length == 0;
    }

    public NotificationInterests without(NotificationInterests other) {
        return new NotificationInterests(Arrays.stream(hashes)
                .filter(hash -> Arrays.binarySearch(other.hashes, hash) < 0)
                .toArray());
    }
}
