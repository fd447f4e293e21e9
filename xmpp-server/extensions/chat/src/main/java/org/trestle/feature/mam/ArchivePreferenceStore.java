package org.trestle.feature.mam;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Stores the archiving preferences of accounts, and reads the operator's setting for the cluster. Thread-safe. */
final class ArchivePreferenceStore {
    private static final String TABLE = Accounts.DATA_TABLE_PREFIX + "archive-preferences";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The cache of decoded rows is emptied when their encoded size exceeds this limit. */
    private static final long MAX_CACHED_BYTES = 1 << 20;

    private static final int CACHE_ENTRY_BYTES = 64;

    /**
     * The preferences that are used when the stored ones cannot be decoded. They archive nothing, because the stored
     * ones may have forbidden archiving.
     */
    private static final ArchivePreferences UNREADABLE =
            new ArchivePreferences(ArchivePreferences.Mode.NEVER, Set.of(), Set.of());

    private record Cached(long version, ArchivePreferences preferences) {}

    private final Tables tables;
    private final Map<String, Cached> cache = new ConcurrentHashMap<>();
    private final AtomicLong cachedBytes = new AtomicLong();

    ArchivePreferenceStore(FeatureServices services) {
        this(services.cluster().tables());
    }

    ArchivePreferenceStore(Tables tables) {
        this.tables = tables;
    }

    boolean isTurnedOff() {
        return ClusterWideSetting.ARCHIVES_OFF.isSet(tables);
    }

    ArchivePreferences of(BareJid account) {
        Row row = tables.get(TABLE, account.toString());
        if (row == null) {
            return ArchivePreferences.DEFAULT;
        }
        Cached cached = cache.get(row.key());
        if (cached == null || cached.version != row.version()) {
            cached = new Cached(row.version(), decode(row.value()));
            if (cachedBytes.addAndGet((long) row.value().length + CACHE_ENTRY_BYTES) > MAX_CACHED_BYTES) {
                cachedBytes.set(0);
                cache.clear();
            }
            cache.put(row.key(), cached);
        }
        return cached.preferences;
    }

    /**
     * Commits an account's preferences. Completes when the other nodes have also applied the change, so that it affects
     * the messages routed by any node.
     */
    CompletionStage<?> put(BareJid account, ArchivePreferences preferences, ConnectedPeer requester) {
        return requester
                .commit(tables, change(account, preferences))
                .thenCompose(outcome -> tables.awaitAppliedEverywhere());
    }

    static Change change(BareJid account, ArchivePreferences preferences) {
        Change.Builder change = Change.of();
        if (preferences.equals(ArchivePreferences.DEFAULT)) {
            change.delete(TABLE, account.toString());
        } else {
            change.put(TABLE, account.toString(), encode(preferences));
        }
        return change.build();
    }

    private static byte[] encode(ArchivePreferences preferences) {
        return FORMAT.write(out -> {
            out.writeUTF(preferences.mode().text());
            write(out, preferences.always());
            write(out, preferences.never());
        });
    }

    private static void write(DataOutputStream out, Set<String> jids) throws IOException {
        out.writeInt(jids.size());
        for (String jid : jids) {
            out.writeUTF(jid);
        }
    }

    private static ArchivePreferences decode(byte[] row) {
        try {
            return FORMAT.read(row, in -> {
                ArchivePreferences.Mode mode = ArchivePreferences.Mode.of(in.readUTF());
                return mode == null ? UNREADABLE : new ArchivePreferences(mode, read(in), read(in));
            });
        } catch (UnreadableDataException unreadable) {
            return UNREADABLE;
        }
    }

    private static Set<String> read(DataInputStream in) throws IOException {
        Set<String> jids = new LinkedHashSet<>();
        for (int left = in.readInt(); left > 0; left--) {
            jids.add(in.readUTF());
        }
        return jids;
    }
}
