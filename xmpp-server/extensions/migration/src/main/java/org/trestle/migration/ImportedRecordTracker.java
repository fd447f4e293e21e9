package org.trestle.migration;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueRecord;
import org.trestle.store.Store;

/**
 * Remembers which records of an account have been imported, so that a repeated import can skip them. Otherwise it would
 * deliver offline messages twice, and overwrite data that the user has changed since, such as the list of OMEMO
 * devices. This information is deleted together with the account.
 */
final class ImportedRecordTracker {
    static final String KEY = "import-ledger";

    private static final int MAX_DIGESTS = 20_000;

    private final Store store;
    private final String owner;
    private final Set<Long> digests = new LinkedHashSet<>();
    private boolean changed;

    ImportedRecordTracker(Store store, BareJid account) throws ConsoleException {
        this.store = store;
        this.owner = account.toString();
        KeyValueRecord stored = Await.done(store.read(KeyValueQuery.key(owner, KEY)), Await.CHANGE_TIMEOUT)
                .get(KEY);
        ByteBuffer bytes = ByteBuffer.wrap(stored == null ? new byte[0] : stored.value());
        while (bytes.remaining() >= Long.BYTES) {
            digests.add(bytes.getLong());
        }
    }

    static long digest(String record) {
        return UUID.nameUUIDFromBytes(record.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits();
    }

    boolean contains(AccountRecord record) {
        return digests.contains(record.digest());
    }

    void add(AccountRecord record) {
        changed |= digests.add(record.digest());
    }

    void save() throws ConsoleException {
        if (changed) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.min(digests.size(), MAX_DIGESTS) * Long.BYTES);
            digests.stream().skip(Math.max(0, digests.size() - MAX_DIGESTS)).forEach(bytes::putLong);
            Await.done(store.write().put(owner, KEY, bytes.array()).commit(), Await.CHANGE_TIMEOUT);
        }
    }
}
