package org.trestle.feature.federation.link;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;

/**
 * The remote addresses that consider a local session available. They get unavailable presence when the session ends
 * without sending it (RFC 6121 4.5.2, 4.6.3). Not thread-safe.
 */
final class RemotePresenceRecipients {
    private static final int ENTRY_BYTES = 160;

    private final Map<FullJid, Set<Jid>> recipients = new HashMap<>();
    private final BudgetShares budget;

    RemotePresenceRecipients(BudgetShares budget) {
        this.budget = budget;
    }

    private static Principal payer(FullJid from) {
        return Principal.account(from.bareJid().toString());
    }

    /** Returns the memory that is needed to track one recipient of presence, in bytes. */
    private static int bytes(Jid to) {
        return ENTRY_BYTES + 2 * to.toString().length();
    }

    /**
     * Adds the recipient of an outbound available presence to the tracked addresses, or removes that of an unavailable
     * presence.
     */
    void track(Presence presence) {
        Jid to = presence.to();
        if (!(presence.from() instanceof FullJid from) || to == null) {
            return;
        }
        if (presence.type() == Presence.Type.AVAILABLE) {
            add(from, to);
        } else if (presence.type() == Presence.Type.UNAVAILABLE) {
            Set<Jid> known = recipients.get(from);
            if (known != null && known.remove(to)) {
                budget.release(payer(from), bytes(to));
                if (known.isEmpty()) {
                    recipients.remove(from);
                }
            }
        }
    }

    /**
     * Records that {@code to} has received available presence from {@code from}. Nothing is recorded once the memory
     * budget for federation queues is half used, because the second half is reserved for stanzas.
     */
    void add(FullJid from, Jid to) {
        if (!budget.budget().admits(bytes(to), Priority.UNAUTHENTICATED) || !budget.admits(payer(from), bytes(to))) {
            budget.budget().recordRefusal();
        } else if (recipients.computeIfAbsent(from, first -> new HashSet<>(2)).add(to)) {
            budget.acquire(payer(from), bytes(to));
        }
    }

    boolean contains(FullJid from, @Nullable Jid to) {
        return to != null && recipients.getOrDefault(from, Set.of()).contains(to);
    }

    List<Jid> recipientsOf(FullJid from) {
        return List.copyOf(recipients.getOrDefault(from, Set.of()));
    }

    List<FullJid> senders() {
        return List.copyOf(recipients.keySet());
    }

    boolean isEmpty() {
        return recipients.isEmpty();
    }

    void clear() {
        recipients.forEach((from, all) -> all.forEach(to -> budget.release(payer(from), bytes(to))));
        recipients.clear();
    }
}
