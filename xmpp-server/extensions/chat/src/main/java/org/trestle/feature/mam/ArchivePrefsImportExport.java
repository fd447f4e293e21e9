package org.trestle.feature.mam;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/** Reads and writes the {@code prefs} element (XEP-0441) of an account, for an import or export. Thread-safe. */
public final class ArchivePrefsImportExport {
    private final Tables tables;
    private final ArchivePreferenceStore store;

    public ArchivePrefsImportExport(Tables tables) {
        this.tables = tables;
        this.store = new ArchivePreferenceStore(tables);
    }

    /** Returns the account's {@code prefs} element, or null if the account has the default preferences. */
    public @Nullable Element get(BareJid account) {
        ArchivePreferences preferences = store.of(account);
        return preferences.equals(ArchivePreferences.DEFAULT) ? null : preferences.element();
    }

    /**
     * Stores the account's {@code prefs} element. The stage fails with a {@link StanzaErrorException} if the
     * preferences are invalid.
     */
    public CompletionStage<?> put(BareJid account, Element preferences) {
        try {
            return tables.commit(ArchivePreferenceStore.change(account, ArchivePreferences.parse(preferences)));
        } catch (StanzaErrorException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
    }
}
