package org.trestle.feature.upload.links;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * How far the {@link LinkIndex} covers the store. Backups omit its row, like the index. Every write to the index replaces the row,
 * and depends on its version, so a former leader can change nothing.
 *
 * @param history the ID of the store's sequence of operations
 * @param sequence the last operation that the index covers
 * @param archivesThrough the last operation at the start of the latest complete read of the archives in PostgreSQL, or 0
 */
public record LinkCursor(long history, long sequence, long archivesThrough) {
    static final String TABLE = LatestStoreWritePosition.TABLE;
    static final String KEY = "upload-links";

    private static final LinkCursor START = new LinkCursor(0, 0, 0);
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Has the whole store read again. No file is deleted for lack of links until that is done. */
    public static CompletionStage<Tables.Outcome> reset(Tables tables) {
        return tables.commit(Change.of().put(TABLE, KEY, START.encode()).build());
    }

    /** Returns the position in a row, or the start if there is no row or it belongs to another sequence of operations. */
    static LinkCursor of(@Nullable Row row, long history) {
        LinkCursor saved = row == null
                ? START
                : FORMAT.read(row.value(), in -> new LinkCursor(in.readLong(), in.readLong(), in.readLong()));
        return saved.history == history ? saved : new LinkCursor(history, 0, 0);
    }

    LinkCursor at(long next) {
        return new LinkCursor(history, next, archivesThrough);
    }

    LinkCursor withArchivesThrough(long next) {
        return new LinkCursor(history, sequence, next);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeLong(history);
            out.writeLong(sequence);
            out.writeLong(archivesThrough);
        });
    }
}
