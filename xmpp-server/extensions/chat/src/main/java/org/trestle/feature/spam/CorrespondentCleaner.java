package org.trestle.feature.spam;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/** Forgets that users have written to a deleted account, so that a new account of that name is a stranger to them. */
public record CorrespondentCleaner(Tables tables, Executor executor) implements DeletedAccountTombstones.Cleaner {
    @Override
    public CompletionStage<Void> clean(Collection<String> names, Predicate<String> deleted) {
        List<BareJid> accounts = names.stream()
                .map(Jid::parse)
                .filter(BareJid.class::isInstance)
                .map(BareJid.class::cast)
                .toList();
        CompletionStage<?> steps = CompletableFuture.completedFuture(null);
        for (Row row : tables.rows(CorrespondentStore.TABLE)) {
            if (removal(row.key(), accounts, deleted) != null) {
                steps = steps.thenComposeAsync(
                        done -> OptimisticUpdate.commit(
                                tables::commit,
                                () -> new OptimisticUpdate.Plan<>(removal(row.key(), accounts, deleted), true),
                                () -> new ClusterUnavailableException(
                                        "the correspondents of an account keep changing")),
                        executor);
            }
        }
        return steps.thenAccept(done -> {});
    }

    /** Returns null if the user has written to none of the accounts that are still deleted. */
    private @Nullable Change removal(String user, List<BareJid> accounts, Predicate<String> deleted) {
        Row row = tables.get(CorrespondentStore.TABLE, user);
        Set<Long> hashes = new LinkedHashSet<>(CorrespondentStore.decode(row));
        BareJid owner = BareJid.of(user);
        boolean changed = false;
        for (BareJid account : accounts) {
            long hash = CorrespondentStore.hash(owner, account);
            if (hashes.contains(hash) && deleted.test(account.toString())) {
                changed |= hashes.remove(hash);
            }
        }
        return changed ? CorrespondentStore.replacement(user, row, hashes) : null;
    }
}
