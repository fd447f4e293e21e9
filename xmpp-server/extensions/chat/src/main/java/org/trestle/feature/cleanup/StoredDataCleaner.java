package org.trestle.feature.cleanup;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Tables;
import org.trestle.store.Store;
import org.trestle.store.StoreWrite;

/** Deletes the archives and keyed records of deleted accounts. */
final class StoredDataCleaner implements DeletedAccountTombstones.Cleaner {
    private static final String ACCOUNTS = "users";

    /**
     * The maximum number of accounts whose data is deleted in one Raft command. This many account names fit into a
     * command even at their maximum length.
     */
    private static final int NAMES_PER_CHANGE = 100;

    private final Tables tables;
    private final Store store;

    StoredDataCleaner(Tables tables, Store store) {
        this.tables = tables;
        this.store = store;
    }

    @Override
    public CompletionStage<Void> clean(Collection<String> names, Predicate<String> deleted) {
        List<String> accounts = names.stream()
                .filter(name -> name.contains("@") && deleted.test(name) && tables.get(ACCOUNTS, name) == null)
                .distinct()
                .toList();
        if (accounts.isEmpty() || tables.get(LatestStoreWritePosition.TABLE, LatestStoreWritePosition.KEY) == null) {
            return CompletableFuture.completedFuture(null);
        }
        int count = Math.min(accounts.size(), NAMES_PER_CHANGE);
        Change.Builder change = Change.of();
        StoreWrite write = store.write();
        for (String account : accounts.subList(0, count)) {
            // Require that the account still does not exist. Another node may finish the cleanup first and the name may
            // then be reused, and the new account's data must not be deleted.
            change.delete(ACCOUNTS, account, Change.ABSENT);
            write.deleteOwner(account);
        }
        write.addTo(change);
        return tables.commit(change.build())
                .thenCompose(outcome ->
                        clean(outcome.applied() ? accounts.subList(count, accounts.size()) : accounts, deleted));
    }
}
