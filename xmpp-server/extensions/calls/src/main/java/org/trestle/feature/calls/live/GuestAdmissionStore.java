package org.trestle.feature.calls.live;

import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Stores the origin of each guest account that was created for a space. A row is deleted with its account. Stateless and
 * thread-safe.
 */
public final class GuestAdmissionStore {
    private static final String TABLE = Accounts.DATA_TABLE_PREFIX + "guest-admission";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /**
     * Where a guest came from.
     *
     * @param space the ID of the space
     * @param grant see {@link AdmissionGrants}
     */
    record Origin(String space, String grant) {}

    private final Tables tables;

    public GuestAdmissionStore(Tables tables) {
        this.tables = tables;
    }

    /** Returns the ID of the space for which a guest account was created, or null. */
    public @Nullable String spaceOf(String guest) {
        Row row = tables.get(TABLE, guest);
        return row == null ? null : decode(row).space();
    }

    CompletionStage<?> add(String guest, Origin origin) {
        byte[] row = FORMAT.write(out -> {
            out.writeUTF(origin.space());
            out.writeUTF(origin.grant());
        });
        return tables.commit(Change.of().put(TABLE, guest, row).build());
    }

    boolean isEmpty() {
        return tables.size(TABLE) == 0;
    }

    /** Passes each guest's bare JID and origin to {@code visitor}. */
    void forEach(BiConsumer<String, Origin> visitor) {
        tables.rows(TABLE).forEach(row -> visitor.accept(row.key(), decode(row)));
    }

    /** Calls the listener on the apply thread for each new guest. */
    ListenerRegistration onAdded(Consumer<Origin> listener) {
        return tables.watch(TABLE, (before, after) -> {
            if (after != null) {
                listener.accept(decode(after));
            }
        });
    }

    private static Origin decode(Row row) {
        return FORMAT.read(row.value(), in -> new Origin(in.readUTF(), in.readUTF()));
    }
}
