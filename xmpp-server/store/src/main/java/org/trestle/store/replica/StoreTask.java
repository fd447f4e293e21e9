package org.trestle.store.replica;

import java.io.IOException;
import java.sql.SQLException;

/** Work on the store's thread. It delays all other reads and writes, so it should take milliseconds at most. */
@FunctionalInterface
public interface StoreTask<T> {
    T run(LocalStoreReplica copy) throws IOException, SQLException;
}
