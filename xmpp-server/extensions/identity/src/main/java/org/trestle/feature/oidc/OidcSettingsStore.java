package org.trestle.feature.oidc;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Stores the settings of the provider in one replicated row. Thread-safe. */
final class OidcSettingsStore {
    static final String TABLE = "oidc-provider";

    private static final String KEY = "settings";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    OidcSettingsStore(Tables tables) {
        this.tables = tables;
    }

    /** Returns the settings. Returns null if there are none or they are unreadable, so that nobody can sign in. */
    @Nullable
    OidcSettings get() {
        Row row = tables.get(TABLE, KEY);
        try {
            return row == null
                    ? null
                    : FORMAT.read(row.value(), in -> {
                        Map<OidcOption, String> values = new EnumMap<>(OidcOption.class);
                        for (int left = in.readUnsignedByte(); left > 0; left--) {
                            values.put(OidcOption.valueOf(in.readUTF()), VersionedEncoding.longText(in));
                        }
                        return new OidcSettings(values);
                    });
        } catch (UnreadableDataException unreadable) {
            return null;
        }
    }

    boolean isUnreadable() {
        return tables.get(TABLE, KEY) != null && get() == null;
    }

    /** Returns the client secret, so that it can be removed from diagnostics. */
    List<String> secrets() {
        OidcSettings settings = get();
        return settings == null ? List.of() : List.of(settings.get(OidcOption.SECRET_FILE));
    }

    CompletionStage<Tables.Outcome> put(OidcSettings settings) {
        byte[] value = FORMAT.write(out -> {
            out.writeByte(settings.values().size());
            for (Map.Entry<OidcOption, String> entry : new TreeMap<>(settings.values()).entrySet()) {
                out.writeUTF(entry.getKey().name());
                VersionedEncoding.longText(out, entry.getValue());
            }
        });
        return tables.commit(Change.of().put(TABLE, KEY, value).build());
    }

    CompletionStage<Tables.Outcome> remove() {
        return tables.commit(Change.of().delete(TABLE, KEY).build());
    }
}
