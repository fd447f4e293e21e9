package org.trestle.store;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects one page of an archive. All filters apply together. If the archive lacks one of the IDs, the query fails with
 * {@link StoreException.Reason#NOT_FOUND}.
 *
 * @param peer a bare JID matches entries with any resource, and a full JID only itself
 * @param start the earliest time, inclusive, in milliseconds since 1970
 * @param end the latest time, inclusive
 * @param afterId only records after this one (the filter {@code after-id} of XEP-0313)
 * @param beforeId only records before this one
 * @param ids only these records, unless it is empty
 * @param pageAfter the page starts after this record (XEP-0059)
 * @param pageBefore the page ends before this record
 * @param fromEnd whether the page holds the newest of the matching records instead of the oldest
 * @param max the maximum number of records, which may be 0; values above {@link #MAX_RECORDS} are reduced
 * @param counted whether to count the matching records even if that requires a scan of the archive's index
 */
public record ArchiveQuery(
        ArchiveIdentifier archive,
        @Nullable String peer,
        long start,
        long end,
        @Nullable String afterId,
        @Nullable String beforeId,
        List<String> ids,
        @Nullable String pageAfter,
        @Nullable String pageBefore,
        boolean fromEnd,
        int max,
        boolean counted) {

    /** The maximum number of records in a page, and of IDs in a query. */
    public static final int MAX_RECORDS = 1_000;

    public ArchiveQuery {
        ids = List.copyOf(ids);
        if (ids.size() > MAX_RECORDS) {
            throw new IllegalArgumentException("a query can select at most " + MAX_RECORDS + " IDs");
        }
        max = Math.max(0, Math.min(max, MAX_RECORDS));
    }

    /** Starts a query for the 50 oldest records of an archive. */
    public static Builder of(ArchiveIdentifier archive) {
        return new Builder(archive);
    }

    /**
     * Returns whether the query has a filter: a peer, a time range or a condition on IDs. The paging parameters do not
     * count as filters.
     */
    public boolean isFiltered() {
        return peer != null
                || start > 0
                || end < Long.MAX_VALUE
                || afterId != null
                || beforeId != null
                || !ids.isEmpty();
    }

    /** Sets the components of a query by name. */
    public static final class Builder {
        private final ArchiveIdentifier archive;
        private @Nullable String peer;
        private long start;
        private long end = Long.MAX_VALUE;
        private @Nullable String afterId;
        private @Nullable String beforeId;
        private List<String> ids = List.of();
        private @Nullable String pageAfter;
        private @Nullable String pageBefore;
        private boolean fromEnd;
        private int max = 50;
        private boolean counted;

        private Builder(ArchiveIdentifier archive) {
            this.archive = archive;
        }

        public Builder peer(@Nullable String value) {
            peer = value;
            return this;
        }

        public Builder start(long value) {
            start = value;
            return this;
        }

        public Builder end(long value) {
            end = value;
            return this;
        }

        public Builder afterId(@Nullable String value) {
            afterId = value;
            return this;
        }

        public Builder beforeId(@Nullable String value) {
            beforeId = value;
            return this;
        }

        public Builder ids(List<String> value) {
            ids = value;
            return this;
        }

        public Builder pageAfter(@Nullable String value) {
            pageAfter = value;
            return this;
        }

        public Builder pageBefore(@Nullable String value) {
            pageBefore = value;
            return this;
        }

        public Builder fromEnd(boolean value) {
            fromEnd = value;
            return this;
        }

        public Builder max(int value) {
            max = value;
            return this;
        }

        public Builder counted(boolean value) {
            counted = value;
            return this;
        }

        public ArchiveQuery build() {
            return new ArchiveQuery(
                    archive, peer, start, end, afterId, beforeId, ids, pageAfter, pageBefore, fromEnd, max, counted);
        }
    }
}
