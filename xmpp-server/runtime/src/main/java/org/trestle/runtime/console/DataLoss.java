package org.trestle.runtime.console;

import java.util.ArrayList;
import java.util.List;
import org.trestle.base.text.Plurals;

/**
 * The stored data that an operation would delete, in words for the operator. Immutable.
 *
 * @param parts phrases such as "3 archived messages of alice@example.com"
 */
public record DataLoss(List<String> parts) {

    public static final DataLoss NONE = new DataLoss(List.of());

    public DataLoss {
        parts = List.copyOf(parts);
    }

    /** Returns the loss of {@code count} items, which is {@link #NONE} if the count is zero. */
    public static DataLoss of(long count, String singular, String plural) {
        return NONE.and(count, singular, plural);
    }

    /** Returns a loss that cannot be counted, such as "all changes since the backup". */
    public static DataLoss of(String phrase) {
        return new DataLoss(List.of(phrase));
    }

    /** Adds {@code count} items, unless the count is zero. */
    public DataLoss and(long count, String singular, String plural) {
        return count == 0 ? this : and(of(Plurals.count(count, singular, plural)));
    }

    public DataLoss and(DataLoss other) {
        List<String> all = new ArrayList<>(parts);
        all.addAll(other.parts);
        return new DataLoss(all);
    }

    public boolean isEmpty() {
        return parts.isEmpty();
    }

    /** Returns the parts as one phrase: "a, b and c". */
    public String describe() {
        int last = parts.size() - 1;
        if (last <= 0) {
            return isEmpty() ? "nothing" : parts.get(0);
        }
        return String.join(", ", parts.subList(0, last)) + " and " + parts.get(last);
    }
}
