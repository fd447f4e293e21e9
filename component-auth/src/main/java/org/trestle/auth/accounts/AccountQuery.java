package org.trestle.auth.accounts;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Selects one page of the accounts, in the order of their JIDs. Without a filter, it reads only the rows of that page. With
 * a filter, it also scans the other rows once to count the matches, and keeps nothing of them.
 *
 * @param search a part of the JID, in any case; empty to match all
 */
public record AccountQuery(String search, Kind kind, int offset, int limit) {
    /** The kinds of account to which a query can be restricted. */
    public enum Kind {
        ALL,
        ADMIN,
        DISABLED,
        GUEST,
        /** The accounts that are not guests. */
        PERMANENT
    }

    /** The result of a query. {@code total} counts the matches on all pages. */
    public record Page(List<Account> accounts, int offset, int total) {}

    /** Normalizes the search text in the same way as stored JIDs (RFC 8265). */
    public AccountQuery {
        search = Normalizer.normalize(search.strip().toLowerCase(Locale.ROOT), Normalizer.Form.NFC);
    }

    Page run(Tables tables) {
        List<Account> page = new ArrayList<>();
        if (search.isEmpty() && kind == Kind.ALL) {
            Iterator<Row> rows = tables.rowsFrom(ReplicatedAccountStore.TABLE, offset);
            while (page.size() < limit && rows.hasNext()) {
                page.add(account(tables, rows.next()));
            }
            return new Page(page, offset, tables.size(ReplicatedAccountStore.TABLE));
        }
        // To find disabled accounts or guests, scan the status table instead of the accounts table. It is usually much
        // smaller, because ordinary enabled accounts have no status row.
        boolean byStatus = kind == Kind.DISABLED || kind == Kind.GUEST;
        Iterator<Row> rows = tables.rowsFrom(byStatus ? AccountStatus.TABLE : ReplicatedAccountStore.TABLE, 0);
        int total = 0;
        while (rows.hasNext()) {
            Row row = rows.next();
            if (row.key().contains(search) && hasKind(tables, row)) {
                Row account = byStatus ? tables.get(ReplicatedAccountStore.TABLE, row.key()) : row;
                if (account != null && total++ >= offset && page.size() < limit) {
                    page.add(account(tables, account));
                }
            }
        }
        return new Page(page, offset, total);
    }

    private boolean hasKind(Tables tables, Row row) {
        return switch (kind) {
            case ALL -> true;
            case ADMIN -> AccountRow.decode(row).admin();
            case DISABLED -> AccountStatus.decode(row).isDisabledOrSuspended();
            case GUEST -> AccountStatus.decode(row).expiry() != null;
            case PERMANENT ->
                AccountStatus.decode(tables.get(AccountStatus.TABLE, row.key())).expiry() == null;
        };
    }

    private static Account account(Tables tables, Row row) {
        AccountStatus status = AccountStatus.decode(tables.get(AccountStatus.TABLE, row.key()));
        return new Account(row.key(), AccountRow.decode(row).admin(), status);
    }
}
