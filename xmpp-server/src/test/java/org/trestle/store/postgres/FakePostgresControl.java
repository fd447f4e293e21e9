package org.trestle.store.postgres;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.runtime.console.Usage;

/** Accepts every database without connecting to it. */
public final class FakePostgresControl implements PostgresAdminOperations {
    @Override
    public @Nullable Instant evictedBefore() {
        return Instant.parse("2026-11-14T15:30:00Z");
    }

    @Override
    public Change prepare(PostgresSettings settings, boolean force) {
        return Change.of()
                .put(PostgresSettings.TABLE, PostgresSettings.KEY, settings.encode())
                .build();
    }

    @Override
    public @Nullable String lossOfUsing(PostgresLocation location) {
        return null;
    }

    @Override
    public long evictedRecords() {
        return 2_000_000;
    }

    @Override
    public Change disconnect() {
        return Change.of().delete(PostgresSettings.TABLE, PostgresSettings.KEY).build();
    }

    @Override
    public Usage inspect(PostgresLocation location) {
        return new Usage(120, 2_400_000, 1_100_000_000, 12);
    }
}
