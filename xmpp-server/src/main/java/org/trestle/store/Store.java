package org.trestle.store;

import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.ListenerRegistration;

/**
 * The cluster's disk-based store for message archives and key-value records. Thread-safe; no method blocks. Reads
 * complete on a thread of the store, so callbacks must be short or move to another executor. Failed reads complete with
 * a {@link StoreException}.
 */
public interface Store {

    /**
     * Returns whether every member has a store (feature level 5). Features that need the store are advertised only
     * while this is true.
     */
    boolean isAvailable();

    /** Starts a write. */
    StoreWrite write();

    /** Reads one page of an archive. */
    CompletionStage<ArchivePage> query(ArchiveQuery query);

    /** Reads keyed records of one owner. */
    CompletionStage<KeyValueQueryResult> read(KeyValueQuery query);

    /** Registers a listener for the writes that this node applies from now on. */
    ListenerRegistration listen(StoreListener listener);
}
