package org.trestle.admin.backup;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.DataLoss;
import org.trestle.store.StoreReader;
import org.trestle.store.replica.StoreLimits;

/** Data of a capability that the store's limits, an erased archive or a deleted account affect. The commands for those ask every capability. */
public interface DependentData {
    /** Returns what other limits of the store would delete at once. */
    default DataLoss lossUnder(Tables tables, StoreLimits limits, Instant now) {
        return DataLoss.NONE;
    }

    /** Returns the records of the store that a rollback's write to a setting would delete. */
    default CompletionStage<DataLoss> lossFromSetting(Change.Op write, Tables tables, StoreReader store) {
        return CompletableFuture.completedFuture(DataLoss.NONE);
    }

    /** Returns the changes that delete the copies of an owner's archived messages. */
    default List<Change> eraseWithArchives(Tables tables, String owner) {
        return List.of();
    }

    /** Returns a sentence, without its period, about the data that outlasts an account, or null if there is none. */
    default @Nullable String keptAfterDeletion(Tables tables, String account) {
        return null;
    }
}
