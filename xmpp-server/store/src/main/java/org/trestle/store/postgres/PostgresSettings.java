package org.trestle.store.postgres;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The cluster's PostgreSQL settings, as stored in the replicated state.
 *
 * @param keepDays the number of days for which the nodes also keep archive records on their own disks
 */
public record PostgresSettings(PostgresLocation location, int keepDays) {
    public static final int DEFAULT_KEEP_DAYS = 7;

    public static final String TABLE = "store-database";
    static final String KEY = "settings";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Returns the settings, or null if no database is configured. */
    public static @Nullable PostgresSettings of(Tables tables) {
        Row row = tables.get(TABLE, KEY);
        return row == null
                ? null
                : FORMAT.read(
                        row.value(),
                        in -> new PostgresSettings(
                                new PostgresLocation(in.readUTF(), in.readUTF(), in.readUTF()), in.readInt()));
    }

    /** Returns the secrets that support bundles must not contain. */
    public static List<String> secrets(Tables tables) {
        PostgresSettings settings = of(tables);
        return settings == null ? List.of() : List.of(settings.location().password());
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(location.url());
            out.writeUTF(location.user());
            out.writeUTF(location.password());
            out.writeInt(keepDays);
        });
    }
}
