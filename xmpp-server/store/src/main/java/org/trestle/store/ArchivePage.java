package org.trestle.store;

import java.util.List;

/**
 * The result of an {@link ArchiveQuery}.
 *
 * @param records oldest first, also for a page from the end. There are fewer than requested if they would exceed
 *     {@link #MAX_BYTES}
 * @param complete whether no more records match beyond this page, in the direction of paging
 * @param total the number of records that match the filters, regardless of the paging IDs; {@link #NOT_COUNTED} unless
 *     the query asked for it or has no filter, and also if more than {@link #MAX_COUNTED_RECORDS} records match a filter
 */
public record ArchivePage(List<ArchiveRecord> records, boolean complete, long total) {
    public static final long NOT_COUNTED = -1;

    /** The maximum number of matches that a query counts. Counting scans an index, and other work waits meanwhile. */
    public static final int MAX_COUNTED_RECORDS = 10_000;

    /**
     * The size limit for the payloads of a page. The record that exceeds the limit is still included, and is the last
     * one.
     */
    public static final int MAX_BYTES = 512 << 10;

    public ArchivePage {
        records = List.copyOf(records);
    }
}
