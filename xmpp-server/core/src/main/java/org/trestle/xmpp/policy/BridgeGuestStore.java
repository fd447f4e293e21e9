package org.trestle.xmpp.policy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.ExpiringAccounts;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.Jid;

/**
 * Records the source of each guest account that a third-party call bridge has caused: the call to which the bridge has
 * admitted the guest, or the bridge's domain if it has created the account itself (XEP-0133). The guest reaches only
 * that address. A row is deleted with its account. Stateless and thread-safe.
 */
public record BridgeGuestStore(Cluster cluster) {
    private static final String TABLE = Accounts.DATA_TABLE_PREFIX + "guest-bridge";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Records the source of a guest. */
    public CompletionStage<?> add(String guest, String source) {
        return cluster.tables()
                .commit(Change.of()
                        .put(TABLE, guest, FORMAT.write(out -> out.writeUTF(source)))
                        .build());
    }

    /** Lets the guests of deleted call bridges expire, which ends their sessions and their relay credentials. */
    public CompletionStage<Void> expireGuestsOf(Predicate<String> deleted) {
        List<CompletableFuture<?>> changes = new ArrayList<>();
        cluster.tables().batch(() -> {
            for (Row row : cluster.tables().rows(TABLE)) {
                Jid source = sourceOf(row.key());
                if (source != null && deleted.test(source.domain())) {
                    changes.add(ExpiringAccounts.expireGuest(cluster.tables(), row.key())
                            .toCompletableFuture());
                }
            }
        });
        return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new));
    }

    /** Returns the guest's source, or null if none is recorded. */
    public @Nullable Jid sourceOf(String guest) {
        Row row = cluster.tables().get(TABLE, guest);
        return row == null ? null : Jid.of(FORMAT.read(row.value(), in -> in.readUTF()));
    }
}
