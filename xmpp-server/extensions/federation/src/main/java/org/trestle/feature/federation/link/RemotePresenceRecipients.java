package org.trestle.feature.federation.link;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;

/**
 * The remote addresses that consider a local session available. They get unavailable presence when the session ends
 * without sending it (RFC 6121 4.5.2, 4.6.3). Not thread-safe.
 */
final class RemotePresenceRecipients {
    private static final int ENTRY_BYTES = 160;

    /** For each sender and recipient, the sequence ID of the last presence, which identifies the node that has routed it. */
    private final Map<FullJid, Map<Jid, String>> recipients = new HashMap<>();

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
    void track(Presence presence, String sequenceId) {
        Jid to = presence.to();
        if (!(presence.from() instanceof FullJid from) || to == null) {
            return;
        }
        if (presence.type() == Presence.Type.AVAILABLE) {
            add(from, to, sequenceId.intern());
        } else if (presence.type() == Presence.Type.UNAVAILABLE) {
            Map<Jid, String> known = recipients.get(from);
            if (known != null && known.remove(to) != null) {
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
        add(from, to, "");
    }

    private void add(FullJid from, Jid to, String sequenceId) {
        Map<Jid, String> known = recipients.get(from);
        if (known != null && known.replace(to, sequenceId) != null) {
            return;
        }
        if (hasRoom(from, to)) {
            recipients.computeIfAbsent(from, first -> new HashMap<>(2)).put(to, sequenceId);
            budget.acquire(payer(from), bytes(to));
        }
    }

    private boolean hasRoom(FullJid from, Jid to) {
        boolean hasRoom =
                budget.budget().admits(bytes(to), Priority.UNAUTHENTICATED) && budget.admits(payer(from), bytes(to));
        if (!hasRoom) {
            budget.budget().recordRefusal();
        }
        return hasRoom;
    }

    /** Returns false for available presence whose end could not be announced. */
    boolean admits(Stanza stanza) {
        return !(stanza instanceof Presence presence
                        && presence.type() == Presence.Type.AVAILABLE
                        && presence.from() instanceof FullJid from)
                || contains(from, presence.to())
                || hasRoom(from, Objects.requireNonNull(presence.to()));
    }

    /** Records presence that was sent before the link lost its queue, and returns whether it was missing. */
    boolean restore(Stanza presence) {
        if (presence.from() instanceof FullJid from && !contains(from, presence.to())) {
            add(from, Objects.requireNonNull(presence.to()));
            return true;
        }
        return false;
    }

    boolean contains(FullJid from, @Nullable Jid to) {
        return to != null && recipients.getOrDefault(from, Map.of()).containsKey(to);
    }

    /** Returns whether the recipient has presence from another sequence, whose order relative to this one is unknown. */
    boolean hasOtherSequence(FullJid from, Jid to, String sequenceId) {
        return !recipients
                .getOrDefault(from, Map.of())
                .getOrDefault(to, sequenceId)
                .equals(sequenceId);
    }

    List<Jid> recipientsOf(FullJid from) {
        return List.copyOf(recipients.getOrDefault(from, Map.of()).keySet());
    }

    List<FullJid> senders() {
        return List.copyOf(recipients.keySet());
    }

    boolean isEmpty() {
        return recipients.isEmpty();
    }

    void clear() {
        recipients.forEach((from, all) -> all.keySet().forEach(to -> budget.release(payer(from), bytes(to))));
        recipients.clear();
    }
}
