package org.trestle.auth.ldap;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Stores the settings of the directories in a replicated table, one row per domain. Thread-safe. */
public final class LdapSettingsStore {
    private static final String TABLE = ExternalAccountStore.SOURCES;
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Tables tables;

    public LdapSettingsStore(Tables tables) {
        this.tables = tables;
    }

    /** Returns the settings of a domain, or null if it has no directory. */
    public @Nullable LdapSettings get(String domain) {
        Row row = tables.get(TABLE, domain);
        return row == null ? null : decode(row);
    }

    /** Returns the settings of all directories, ordered by domain. */
    public List<LdapSettings> list() {
        return tables.rows(TABLE).stream().map(LdapSettingsStore::decode).toList();
    }

    /** Returns the passwords of the service accounts, so that they can be removed from diagnostics. */
    public List<String> secrets() {
        return list().stream()
                .map(settings -> settings.get(LdapOption.PASSWORD, ""))
                .filter(secret -> !secret.isEmpty())
                .toList();
    }

    public CompletionStage<Tables.Outcome> put(LdapSettings settings) {
        byte[] value = FORMAT.write(out -> {
            out.writeByte(settings.values().size());
            for (Map.Entry<LdapOption, String> entry : new TreeMap<>(settings.values()).entrySet()) {
                out.writeUTF(entry.getKey().name());
                VersionedEncoding.longText(out, entry.getValue());
            }
        });
        return tables.commit(Change.of().put(TABLE, settings.domain(), value).build());
    }

    public CompletionStage<Tables.Outcome> remove(String domain) {
        return tables.commit(Change.of().delete(TABLE, domain).build());
    }

    /** Decodes a row. An unreadable row has no values, so that its directory counts as misconfigured. */
    private static LdapSettings decode(Row row) {
        try {
            return FORMAT.read(row.value(), in -> {
                Map<LdapOption, String> values = new EnumMap<>(LdapOption.class);
                for (int left = in.readUnsignedByte(); left > 0; left--) {
                    values.put(LdapOption.valueOf(in.readUTF()), VersionedEncoding.longText(in));
                }
                return new LdapSettings(row.key(), values);
            });
        } catch (UnreadableDataException unreadable) {
            return new LdapSettings(row.key(), Map.of());
        }
    }
}
