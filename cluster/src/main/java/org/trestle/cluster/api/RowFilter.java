package org.trestle.cluster.api;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Narrows a {@link Precondition.Range} or {@link Precondition.Count} to the rows that matter, so that a change of the others is no conflict. Filters are
 * part of the log, so their results must not depend on the release or on its Unicode tables.
 */
public sealed interface RowFilter {
    RowFilter ALL = new All();

    /** @param prefix the prefix of the range, with which the row's key starts */
    boolean matches(Row row, String prefix);

    record All() implements RowFilter {
        @Override
        public boolean matches(Row row, String prefix) {
            return true;
        }
    }

    /** Matches the rows whose value has a field at this offset that starts with the text, in UTF-8. */
    record FieldPrefix(int offset, String text) implements RowFilter {
        @Override
        public boolean matches(Row row, String prefix) {
            byte[] wanted = text.getBytes(StandardCharsets.UTF_8);
            int end = offset + wanted.length;
            return end <= row.value().length && Arrays.equals(row.value(), offset, end, wanted, 0, wanted.length);
        }
    }

    /** Matches the rows whose value has the text anywhere, in UTF-8 and preceded by its length in two bytes. */
    record TextField(String text) implements RowFilter {
        @Override
        public boolean matches(Row row, String prefix) {
            byte[] wanted = text.getBytes(StandardCharsets.UTF_8);
            byte[] value = row.value();
            for (int at = Short.BYTES; at + wanted.length <= value.length; at++) {
                if (value[at - 1] == (byte) wanted.length
                        && value[at - 2] == (byte) (wanted.length >> Byte.SIZE)
                        && Arrays.equals(value, at, at + wanted.length, wanted, 0, wanted.length)) {
                    return true;
                }
            }
            return false;
        }
    }

    /**
     * Matches the rows whose key may look like the text. After the prefix, such a key consists of the text and of any
     * inserted characters other than visible ASCII.
     */
    record SimilarKey(String text) implements RowFilter {
        @Override
        public boolean matches(Row row, String prefix) {
            return matches(row.key(), prefix.length());
        }

        public boolean matches(String key, int start) {
            int matched = 0;
            for (int i = start; i < key.length(); i++) {
                char c = key.charAt(i);
                if (matched < text.length() && c == text.charAt(matched)) {
                    matched++;
                } else if (c > ' ' && c < 0x7f) {
                    return false;
                }
            }
            return matched == text.length();
        }
    }
}
