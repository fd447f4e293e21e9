package org.trestle.xmpp.feature.calls.space;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.VersionedEncoding;

/** Stores the {@link GuestPolicy}, one row per field. An instance has no state of its own. Thread-safe. */
public final class GuestPolicyStore {
    private static final String TABLE = "guest-policy";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    public GuestPolicyStore(Tables tables) {
        this.tables = tables;
    }

    public GuestPolicy get() {
        Map<String, String> values = new HashMap<>();
        for (Row row : tables.rows(TABLE)) {
            values.put(row.key(), FORMAT.read(row.value(), in -> in.readUTF()));
        }
        return GuestPolicy.of(values);
    }

    /**
     * Updates the named fields; an empty value restores the default. The stage fails with {@link MeetingSpaceException} if a value
     * is invalid.
     */
    public CompletionStage<GuestPolicy> change(Map<String, String> changes) {
        Map<String, String> valid;
        try {
            valid = GuestPolicy.of(changes).values();
        } catch (MeetingSpaceException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
        valid.keySet().retainAll(changes.keySet());
        if (valid.isEmpty()) {
            return CompletableFuture.completedFuture(get());
        }
        Change.Builder change = Change.of();
        valid.forEach((field, value) -> change.put(TABLE, field, FORMAT.write(out -> out.writeUTF(value))));
        return tables.commit(change.build()).thenApply(outcome -> get());
    }
}
