package org.trestle.store;

import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.trestle.cluster.api.ListenerRegistration;

/**
 * The cluster's disk-based store for message archives and key-value records. Thread-safe; no method blocks. Reads
 * complete on a thread of the store, so callbacks must be short or move to another executor. Failed reads complete with
 * a {@link StoreException}.
 */
public interface Store extends StoreReader {

    /**
     * The owner of the keyed records that index the links to uploaded files. They can be rebuilt from the other records, so backups
     * and totals omit them. No JID has this form.
     */
    String LINK_INDEX_OWNER = "/upload-links";

    /** Starts a write. */
    StoreWrite write();

    /**
     * Runs the reads of one request, and charges them to its requester. Every read that a peer can cause must go through
     * this method; the store's own {@link #query} and {@link #read} are charged to the server.
     *
     * <p>The reads take turns with those of other principals, and fail once the requester has abandoned them. All keyed
     * records that the request has read, and its latest page of an archive, count against the principal's share of memory
     * until the returned stage completes.
     */
    default <T> CompletionStage<T> readFor(
            StoreRequester requester, Function<StoreReader, CompletionStage<T>> request) {
        return request.apply(this);
    }

    /** Registers a listener for the writes that this node applies from now on. */
    ListenerRegistration listen(StoreListener listener);
}
