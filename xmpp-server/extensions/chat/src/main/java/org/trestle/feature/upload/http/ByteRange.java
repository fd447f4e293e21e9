package org.trestle.feature.upload.http;

import java.math.BigInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The part of a file that a response contains. A length of 0 means that the requested range is not satisfiable. */
record ByteRange(long offset, long length) {
    private static final Pattern SINGLE = Pattern.compile("(?i)bytes=[ \\t]*(\\d*)-(\\d*)[ \\t]*");
    private static final BigInteger MAX = BigInteger.valueOf(Long.MAX_VALUE - 1);

    /**
     * Parses a Range header (RFC 9110 14.1.2). Returns null if the header is to be ignored, because it is absent, invalid
     * or has several ranges.
     */
    static @Nullable ByteRange parse(@Nullable String header, long size) {
        Matcher range = SINGLE.matcher(header == null ? "" : header);
        if (!range.matches() || (range.group(1).isEmpty() && range.group(2).isEmpty())) {
            return null;
        }
        if (range.group(1).isEmpty()) {
            long suffix = Math.min(size, number(range.group(2)));
            return new ByteRange(size - suffix, suffix);
        }
        long first = number(range.group(1));
        long last = range.group(2).isEmpty() ? MAX.longValue() : number(range.group(2));
        return last < first ? null : new ByteRange(first, Math.max(0, Math.min(last + 1, size) - first));
    }

    private static long number(String digits) {
        return new BigInteger(digits).min(MAX).longValue();
    }
}
