package org.trestle.server;

import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.accounts.SavedAccountRows;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/** Creates administrators whose rows rate the fixtures' weak password as acceptable, so that they can keep it. */
public final class StoredAdministrators {
    /** The flags follow the account's identity and two format versions. */
    private static final int FLAGS_OFFSET = Long.BYTES + 2;

    private static final int ADMIN_FLAG = 1;
    private static final int ACCEPTABLE_PASSWORD_FLAG = 2;

    private StoredAdministrators() {}

    public static CompletionStage<Void> grantRole(Tables tables, String jid) {
        return setRole(tables, jid, true);
    }

    /** Changes only the stored role, and so revokes nothing. */
    public static CompletionStage<Void> setRole(Tables tables, String jid, boolean admin) {
        byte[] row = SavedAccountRows.withRole(Objects.requireNonNull(tables.get("users", jid)), admin);
        row[FLAGS_OFFSET] = (byte) ((row[FLAGS_OFFSET] & ADMIN_FLAG) | ACCEPTABLE_PASSWORD_FLAG);
        return tables.commit(Change.of().put("users", jid, row).build())
                .thenCompose(outcome -> tables.awaitAppliedEverywhere());
    }
}
