package org.trestle.deploy.history;

import java.util.BitSet;
import java.util.function.LongConsumer;

/** A set of numbers written as ranges, such as {@code 1-17,19}. */
public final class NumberRangeSet {
    private final BitSet numbers;

    private NumberRangeSet(BitSet numbers) {
        this.numbers = numbers;
    }

    public static NumberRangeSet of(Iterable<Integer> all) {
        BitSet numbers = new BitSet();
        all.forEach(numbers::set);
        return new NumberRangeSet(numbers);
    }

    static NumberRangeSet parse(String text) {
        BitSet numbers = new BitSet();
        for (String part : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            int dash = part.indexOf('-');
            int first = Integer.parseInt(dash < 0 ? part : part.substring(0, dash));
            numbers.set(first, Integer.parseInt(part.substring(dash + 1)) + 1);
        }
        return new NumberRangeSet(numbers);
    }

    boolean contains(long number) {
        return numbers.get(Math.toIntExact(number));
    }

    void forEach(LongConsumer consumer) {
        numbers.stream().forEach(consumer::accept);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int first = numbers.nextSetBit(0); first >= 0; ) {
            int end = numbers.nextClearBit(first);
            text.append(text.isEmpty() ? "" : ",").append(first).append(end == first + 1 ? "" : "-" + (end - 1));
            first = numbers.nextSetBit(end);
        }
        return text.toString();
    }
}
