package org.trestle.feature.blocking;

import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaErrorException;

/** Reads and extends block lists, for an import or export. Thread-safe. */
public final class BlockListImportExport {
    private final Tables tables;

    public BlockListImportExport(Tables tables) {
        this.tables = tables;
    }

    public Set<Jid> blocked(BareJid account) {
        return list(account).jids();
    }

    /** Adds addresses. The stage fails with a {@link StanzaErrorException} if the list would be too long. */
    public CompletionStage<Void> block(BareJid account, Set<Jid> jids) {
        return BlockListWriter.update(tables, tables::commit, account, list -> list.with(jids));
    }

    private BlockList list(BareJid account) {
        return BlockList.of(tables.get(BlockListCache.TABLE, account.toString()));
    }
}
