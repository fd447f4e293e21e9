package org.trestle.feature.calls.space;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Stores the {@link GuestPolicy}, one row per field. An instance has no state of its own. Thread-safe. */
public final class GuestPolicyStore {
    public static final int MAX_SPACES_PER_USER = 200;

    private static final String TABLE = "guest-policy";
    private static final String SPACES_PER_USER = "spacesPerUser";
    private static final int DEFAULT_SPACES_PER_USER = 10;
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    public GuestPolicyStore(Tables tables) {
        this.tables = tables;
    }

    /** Runs the listener on the apply thread after each change. It must not block. */
    public ListenerRegistration onChanged(Runnable listener) {
        return tables.watch(TABLE, (before, after) -> listener.run());
    }

    public GuestPolicy get() {
        Map<String, String> values = new HashMap<>();
        for (Row row : tables.rows(TABLE)) {
            values.put(row.key(), FORMAT.read(row.value(), in -> in.readUTF()));
        }
        return GuestPolicy.of(values);
    }

    /** Returns the number of spaces up to which a user may create spaces of its own. */
    public int spacesPerUser() {
        Row row = tables.get(TABLE, SPACES_PER_USER);
        return row == null ? DEFAULT_SPACES_PER_USER : FORMAT.read(row.value(), in -> Integer.parseInt(in.readUTF()));
    }

    /**
     * Updates the named fields; an empty value restores the default. The stage fails with {@link MeetingSpaceException} if a value
     * is invalid.
     */
    public CompletionStage<GuestPolicy> change(Map<String, String> changes) {
        return change(changes, null);
    }

    /** Like {@link #change(Map)}, and sets {@link #spacesPerUser()} in the same change unless that argument is null. */
    public CompletionStage<GuestPolicy> change(Map<String, String> changes, @Nullable Integer spacesPerUser) {
        Map<String, String> valid;
        try {
            valid = GuestPolicy.of(changes).values();
        } catch (MeetingSpaceException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
        valid.keySet().retainAll(changes.keySet());
        if (spacesPerUser != null) {
            valid.put(SPACES_PER_USER, spacesPerUser.toString());
        }
        if (valid.isEmpty()) {
            return CompletableFuture.completedFuture(get());
        }
        Change.Builder change = Change.of();
        valid.forEach((field, value) -> change.put(TABLE, field, FORMAT.write(out -> out.writeUTF(value))));
        return tables.commit(change.build()).thenApply(outcome -> get());
    }
}
