package org.trestle.xmpp.route.delivery;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountIdentity;
import org.trestle.base.budget.BoundedMap;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.session.Sessions;

/**
 * Remembers the latest deletions of accounts. A stanza that has missed its session is routed again by its address, and must not reach a
 * later account of the same name in that way. Thread-safe.
 */
public final class DeletedAccountTracker implements AutoCloseable {
    static final int MAX_ACCOUNTS = 2_048;
    private static final int MAX_SESSIONS = 4_096;

    private final Tables tables;
    private final ClusterSessionDirectory directory;
    private final ListenerRegistration subscription;
    private final Object lock = new Object();

    /** The log index at which the name of each deleted account was used again, or {@link Long#MAX_VALUE}. */
    private final BoundedMap<String, Long> deletions = BoundedMap.fifo(MAX_ACCOUNTS);

    private final Map<String, Boolean> sessions = BoundedMap.fifo(MAX_SESSIONS);

    /** The deletions up to this log index may be missing. */
    private long forgottenIndex;

    public DeletedAccountTracker(Tables tables, ClusterSessionDirectory directory) {
        this.tables = tables;
        this.directory = directory;
        this.forgottenIndex = directory.appliedIndex();
        this.subscription = tables.watch(Sessions.ACCOUNTS, this::onChanged);
    }

    private void onChanged(@Nullable Row before, @Nullable Row after) {
        synchronized (lock) {
            if (before != null && AccountIdentity.hasEnded(before, after)) {
                deletions.remove(before.key());
                if (deletions.nextEviction() != null) {
                    forgottenIndex = directory.appliedIndex();
                }
                deletions.put(before.key(), after == null ? Long.MAX_VALUE : after.version());
                directory.bindings(before.key()).forEach(each -> sessions.put(each.session(), true));
            } else if (before == null && after != null) {
                deletions.replace(after.key(), after.version());
            }
        }
    }

    /** Returns whether the account of a session has been deleted. */
    public boolean hasLostAccount(String session) {
        synchronized (lock) {
            return sessions.containsKey(session);
        }
    }

    /**
     * Returns whether a stanza that was sent at a log index was meant for an account that has been deleted. If that is not known any
     * more, every later change of the account counts, because an error does less harm than a delivery to the wrong user.
     */
    boolean wasSentToDeletedAccount(Jid recipient, long index) {
        String account = recipient.bare().toString();
        synchronized (lock) {
            Long reuseIndex = deletions.get(account);
            if (reuseIndex != null) {
                return index < reuseIndex;
            }
            Row row = index < forgottenIndex ? tables.get(Sessions.ACCOUNTS, account) : null;
            return row != null && index < row.version();
        }
    }

    @Override
    public void close() {
        subscription.close();
    }
}
