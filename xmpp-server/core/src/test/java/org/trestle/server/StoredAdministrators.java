package org.trestle.server;

import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.accounts.SavedAccountRows;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/** Creates administrators as a migration or an earlier release can, so that they keep the fixtures' weak password. */
public final class StoredAdministrators {
    private StoredAdministrators() {}

    public static CompletionStage<Void> grantRole(Tables tables, String jid) {
        return setRole(tables, jid, true);
    }

    /** Changes only the stored role, and so revokes nothing. */
    public static CompletionStage<Void> setRole(Tables tables, String jid, boolean admin) {
        byte[] row = SavedAccountRows.withRole(Objects.requireNonNull(tables.get("users", jid)), admin);
        return tables.commit(Change.of().put("users", jid, row).build())
                .thenCompose(outcome -> tables.awaitAppliedEverywhere());
    }
}
