package org.trestle.auth.accounts;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Stores which management accounts may log in over SSH, and their public keys. An account has SSH access if it has a
 * row in this table. New accounts get a row. Accounts from releases without SSH support have none, because their
 * creator did not intend SSH access. The row's key is the name as {@link OperatorAccountStore} stores it, and its value is the
 * public keys in {@code authorized_keys} format. Thread-safe.
 */
public final class SshAccessStore {
    static final String TABLE = "operators.ssh";

    /** Maximum number of keys per account. */
    public static final int MAX_KEYS = 20;

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    static final byte[] NO_KEYS = encode(List.of());

    private final Tables tables;

    public SshAccessStore(Tables tables) {
        this.tables = tables;
    }

    /** Returns the sorted names of the accounts with SSH access. */
    public List<String> names() {
        return tables.rows(TABLE).stream().map(Row::key).toList();
    }

    public boolean isGranted(String name) {
        return tables.get(TABLE, name) != null;
    }

    /** Grants SSH access to an account, or revokes it and deletes the account's keys. */
    public CompletionStage<Tables.Outcome> setGranted(String name, boolean granted) {
        Change.Builder change = Change.of();
        if (granted) {
            change.put(TABLE, name, encode(keys(name)));
        } else {
            change.delete(TABLE, name);
        }
        return tables.commit(change.build());
    }

    /** Returns the public keys of an account. */
    public List<String> keys(String name) {
        Row row = tables.get(TABLE, name);
        if (row == null) {
            return List.of();
        }
        try {
            return FORMAT.read(row.value(), in -> {
                List<String> keys = new ArrayList<>();
                for (int left = in.readUnsignedByte(); left > 0; left--) {
                    keys.add(in.readUTF());
                }
                return List.copyOf(keys);
            });
        } catch (UnreadableDataException damaged) {
            return List.of(); // If the row is unreadable, no public key may log in.
        }
    }

    /** Replaces an account's public keys and grants it SSH access. */
    public CompletionStage<Tables.Outcome> keys(String name, List<String> keys) {
        return tables.commit(Change.of().put(TABLE, name, encode(keys)).build());
    }

    /** Calls {@code changed} after each change, on the apply thread. The callback must not block. */
    public ListenerRegistration watch(Runnable changed) {
        return tables.watch(TABLE, (before, after) -> changed.run());
    }

    private static byte[] encode(List<String> keys) {
        if (keys.size() > MAX_KEYS) {
            throw new IllegalArgumentException("an account has at most " + MAX_KEYS + " keys");
        }
        return FORMAT.write(out -> {
            out.writeByte(keys.size());
            for (String key : keys) {
                out.writeUTF(key);
            }
        });
    }
}
