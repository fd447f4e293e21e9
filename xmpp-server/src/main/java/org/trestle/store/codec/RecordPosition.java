package org.trestle.store.codec;

/**
 * The place of a record in its archives. Archives are ordered by time first, so that imported records take their place
 * among the others and time filters are ranges.
 *
 * @param time milliseconds since 1970
 * @param sequence the number of the operation that added the record
 */
public record RecordPosition(long time, long sequence) implements Comparable<RecordPosition> {

    @Override
    public int compareTo(RecordPosition other) {
        return time == other.time ? Long.compare(sequence, other.sequence) : Long.compare(time, other.time);
    }
}
