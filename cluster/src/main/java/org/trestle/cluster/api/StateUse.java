package org.trestle.cluster.api;

import java.util.List;

/**
 * How much memory the replicated state takes on every node.
 *
 * @param bytes what it takes
 * @param limit what it may take: as much as the member with the least memory bears; 0 while that is not known of all
 * @param parts what it is made of
 */
public record StateUse(long bytes, long limit, List<Part> parts) {
    private static final int ALARM = 80;

    /**
     * One kind of content.
     *
     * @param limit what this kind may take; 0 while that is not known
     */
    public record Part(String name, long bytes, long limit) {
        boolean high() {
            return StateUse.high(bytes, limit);
        }
    }

    public StateUse {
        parts = List.copyOf(parts);
    }

    private static boolean high(long bytes, long limit) {
        return limit > 0 && bytes >= limit / 100 * ALARM;
    }

    /** Whether it, or one of its parts, is so full that somebody has to act. */
    public boolean alarm() {
        for (Part part : parts) {
            if (part.high()) {
                return true;
            }
        }
        return high(bytes, limit);
    }

    /** In one line; parts that are nearly full are named. */
    public String words() {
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

    /** As people read it. */
    public static String mebibytes(long bytes) {
        return bytes > 0 && bytes < 1 << 20 ? "under 1 MiB" : (bytes >> 20) + " MiB";
    }
}
