package org.trestle.store;

import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Subscription;

/**
 * The cluster's bulk data. Thread-safe; no method blocks. A read completes on a thread of the store, so its dependent
 * actions must be short or move to another executor. It fails with a {@link StoreException}.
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
    CompletionStage<KeyedPage> read(KeyQuery query);

    /** Registers a listener for the writes that this node applies from now on. */
    Subscription listen(StoreListener listener);
}
