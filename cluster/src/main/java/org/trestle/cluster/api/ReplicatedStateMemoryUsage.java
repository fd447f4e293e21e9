package org.trestle.cluster.api;

import java.util.List;

/**
 * The memory that the replicated state uses on every node.
 *
 * @param bytes the current size
 * @param limit the memory limit of the smallest member; 0 until all members have recorded theirs
 * @param parts the usage by kind of content
 */
public record ReplicatedStateMemoryUsage(long bytes, long limit, List<Part> parts) {
    private static final int ALARM_PERCENT = 80;

    /**
     * The usage of one kind of content.
     *
     * @param limit the maximum size of this kind; 0 while it is unknown
     */
    public record Part(String name, long bytes, long limit) {
        boolean high() {
            return ReplicatedStateMemoryUsage.high(bytes, limit);
        }
    }

    public ReplicatedStateMemoryUsage {
        parts = List.copyOf(parts);
    }

    private static boolean high(long bytes, long limit) {
        return limit > 0 && bytes >= limit / 100 * ALARM_PERCENT;
    }

    /** Returns whether the state or one of its parts is so full that the operator must act. */
    public boolean alarm() {
        for (Part part : parts) {
            if (part.high()) {
                return true;
            }
        }
        return high(bytes, limit);
    }

    /** Returns a one-line summary that names the parts that are nearly full. */
    public String summary() {
        StringBuilder text = new StringBuilder(mebibytes(bytes));
        if (limit > 0) {
            text.append(" of ").append(mebibytes(limit));
        }
        for (Part part : parts) {
            if (part.high()) {
                text.append("; ")
                        .append(part.name())
                        .append(": ")
                        .append(mebibytes(part.bytes()))
                        .append(" of ")
                        .append(mebibytes(part.limit()));
            }
        }
        return text.toString();
    }

    /** Formats a size for display. */
    public static String mebibytes(long bytes) {
        return bytes > 0 && bytes < 1 << 20 ? "under 1 MiB" : (bytes >> 20) + " MiB";
    }
}
