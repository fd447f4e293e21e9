package org.trestle.auth.accounts;

import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.crypto.Digests;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;

/**
 * Remembers which accounts were disabled when they were deleted, so that a rollback can tell a dismissal from a mistake. A key is
 * a digest of the JID and the {@link AccountIdentity}, so it names nobody, and says nothing about a later account. Thread-safe.
 */
public final class DismissalStore {
    public static final String TABLE = ".dismissals";

    /** Beyond this number, the oldest dismissal is forgotten. */
    static final int MAX_ROWS = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(DismissalStore.class);

    private final Tables tables;
    private final IntSupplier featureLevel;

    DismissalStore(Tables tables, IntSupplier featureLevel) {
        this.tables = tables;
        this.featureLevel = featureLevel;
    }

    /** @param account the account's row in a backup */
    public static boolean contains(TablesSnapshot tables, Row account) {
        return tables.get(TABLE, key(account)) != null;
    }

    private static String key(Row account) {
        return Digests.sha256Hex(AccountIdentity.of(account) + " " + account.key());
    }

    /** Records the status of an account that is about to be deleted. A full state must not prevent the deletion. */
    CompletionStage<?> beforeDeletion(Row account) {
        AccountStatus status = AccountStatus.decode(tables.get(AccountStatus.TABLE, account.key()));
        boolean isDismissed = status.isDisabledOrSuspended() && !status.isGuest();
        String key = key(account);
        if (isDismissed == (tables.get(TABLE, key) != null) || featureLevel.getAsInt() < Cluster.LEVEL_AGREED_CALLS) {
            return CompletableFuture.completedFuture(null);
        }
        Change.Builder change = isDismissed
                ? Change.of().put(TABLE, key, new byte[0])
                : Change.of().delete(TABLE, key);
        if (isDismissed && tables.size(TABLE) >= MAX_ROWS) {
            tables.rows(TABLE).stream()
                    .min(Comparator.comparingLong(Row::version))
                    .ifPresent(oldest -> change.delete(TABLE, oldest.key()));
        }
        return tables.commit(change.build()).<Void>thenApply(outcome -> null).exceptionallyCompose(failure -> {
            if (!(FailureCauses.cause(failure) instanceof StateFullException)) {
                return CompletableFuture.failedFuture(failure);
            }
            LOG.warn(
                    "the state is too full to record that {} was disabled; a rollback would enable that user",
                    account.key());
            return CompletableFuture.completedFuture(null);
        });
    }
}
