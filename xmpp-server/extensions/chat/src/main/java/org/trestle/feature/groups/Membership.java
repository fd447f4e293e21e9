package org.trestle.feature.groups;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The groups of one account. The row is deleted with the account. It stays when the account leaves its last group,
 * because only accounts with a row have their shared contacts updated.
 *
 * @param displayName the name in the rosters of the other members, or empty
 * @param groups the IDs of the groups, which may include deleted ones
 */
record Membership(String displayName, Set<String> groups) {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "groups";
    static final Membership NONE = new Membership("", Set.of());

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    Membership {
        groups = Collections.unmodifiableSet(new TreeSet<>(groups));
    }

    /** Returns the memberships that are in force. Version 1.1.0 has also stored rows for guests, which count for nothing. */
    static Membership of(Tables tables, @Nullable RegisteredAccount account) {
        return account == null ? NONE : decode(tables.get(TABLE, account.jid()));
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(displayName);
            out.writeInt(groups.size());
            for (String group : groups) {
                out.writeUTF(group);
            }
        });
    }

    static Membership decode(@Nullable Row row) {
        return row == null
                ? NONE
                : FORMAT.read(row.value(), in -> {
                    String displayName = in.readUTF();
                    Set<String> groups = new TreeSet<>();
                    for (int left = in.readInt(); left > 0; left--) {
                        groups.add(in.readUTF());
                    }
                    return new Membership(displayName, groups);
                });
    }
}
