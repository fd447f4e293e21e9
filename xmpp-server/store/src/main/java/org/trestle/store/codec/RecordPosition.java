package org.trestle.store.codec;

/**
 * The sort key of a record in its archives: first the time, then the sequence number. Sorting by time places imported
 * records among the existing ones, and turns time filters into range scans.
 *
 * @param time milliseconds since 1970
 * @param sequence the sequence number of the operation that added the record
 */
public record RecordPosition(long time, long sequence) implements Comparable<RecordPosition> {

    @Override
    public int compareTo(RecordPosition other) {
        return time == other.time ? Long.compare(sequence, other.sequence) : Long.compare(time, other.time);
    }
}
