package org.trestle.store;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** One write to the store. An operation that deletes or replaces affects only what earlier operations have written. */
public sealed interface StoreOperation {

    /** Adds a record to one or more archives. Its payload is stored once. */
    record Append(List<ArchiveEntry> entries, byte[] payload) implements StoreOperation {
        public static final int MAX_ENTRIES = 16;

        public Append {
            entries = List.copyOf(entries);
            if (entries.isEmpty() || entries.size() > MAX_ENTRIES) {
                throw new IllegalArgumentException("a record belongs to 1 to " + MAX_ENTRIES + " archives");
            }
            for (int i = 1; i < entries.size(); i++) {
                for (int j = 0; j < i; j++) {
                    if (entries.get(i).archive().equals(entries.get(j).archive())) {
                        throw new IllegalArgumentException("a record cannot be added to one archive twice");
                    }
                }
            }
        }
    }

    /**
     * Adds a record with a given ID and time, and replaces any record of the archive that has this ID. Records with
     * equal times keep the order of their operations. A time in the future is reduced to the time of the operation.
     *
     * @param listings the archives that share the record, each with its own ID for it. More than one requires feature
     *     level 6
     */
    record Import(List<Listing> listings, long time, byte[] payload) implements StoreOperation {
        public Import {
            listings = List.copyOf(listings);
            if (listings.isEmpty() || listings.size() > Append.MAX_ENTRIES) {
                throw new IllegalArgumentException("a record belongs to 1 to " + Append.MAX_ENTRIES + " archives");
            }
        }

        /** Creates the import into one archive. */
        public Import(ArchiveEntry entry, String id, long time, byte[] payload) {
            this(List.of(new Listing(entry, id)), time, payload);
        }

        /** Returns the entry in the first archive. */
        public ArchiveEntry entry() {
            return listings.get(0).entry();
        }

        /** Returns the ID in the first archive. */
        public String id() {
            return listings.get(0).id();
        }

        /** Returns the record's listing in an archive, or null if it has none. */
        public @Nullable Listing listingIn(ArchiveIdentifier archive) {
            for (Listing listing : listings) {
                if (listing.entry().archive().equals(archive)) {
                    return listing;
                }
            }
            return null;
        }

        public Import with(List<Listing> other) {
            return new Import(other, time, payload);
        }
    }

    /** The entry and the ID of an imported record in one archive. */
    record Listing(ArchiveEntry entry, String id) {}

    /**
     * Replaces the payload of a record, in all archives that share the record, for example with the tombstone of a
     * retracted message. Has no effect if the archive lacks the ID.
     */
    record Replace(ArchiveIdentifier archive, String id, byte[] payload) implements StoreOperation {}

    /** Removes one record from one archive. */
    record Remove(ArchiveIdentifier archive, String id) implements StoreOperation {}

    /** Removes the records of an archive up to and including the position ({@code time}, {@code sequence}). */
    record Trim(ArchiveIdentifier archive, long time, long sequence) implements StoreOperation {}

    /** Removes the records of all archives that are older than {@code before}. */
    record Expire(long before) implements StoreOperation {}

    /**
     * Evicts the records that are older than {@code before} and have sequence numbers up to {@code through} from the
     * nodes' disks. They remain part of their archives, and are read from the external database from then on.
     */
    record Evict(long before, long through) implements StoreOperation {}

    record Put(String owner, String key, byte[] value) implements StoreOperation {}

    /** Deletes the keyed record with this key or, with {@code prefix}, all whose keys start with it. */
    record Delete(String owner, String key, boolean prefix) implements StoreOperation {}

    /** Deletes all archives and key-value records of an owner (an account or a room). */
    record DeleteOwner(String owner) implements StoreOperation {}

    /** Deletes everything, before a backup is restored. */
    record Clear() implements StoreOperation {}

    /**
     * A message that is delivered through the Raft log to the {@link StoreListener}s of all nodes, but is not stored.
     */
    record Notice(String topic, byte[] payload) implements StoreOperation {}
}
