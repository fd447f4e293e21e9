package org.trestle.store;

import java.util.concurrent.CompletionStage;

/** Reads from the store. See {@link Store} for the threads on which reads complete, and for their failures. */
public interface StoreReader {
    /** Reads one page of an archive. */
    CompletionStage<ArchivePage> query(ArchiveQuery query);

    /** Reads keyed records of one owner. */
    CompletionStage<KeyValueQueryResult> read(KeyValueQuery query);
}
