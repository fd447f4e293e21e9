package org.trestle.feature.roster;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.StanzaError;

/** Imports contacts from another server in bulk, with one command per roster. Thread-safe. */
public final class RosterImport {
    private final RosterStore rosters;

    /**
     * Creates an importer. Clients are notified of imported roster changes in the usual way, but the changes are not
     * counted in the metrics.
     */
    public RosterImport(Tables tables) {
        rosters = new RosterStore(tables, RosterLimits.DEFAULT, new RosterMeters(new SimpleMeterRegistry()));
    }

    /**
     * Removes from {@code wanted} the accounts whose rosters would exceed a limit. A removed account is also removed
     * from the new contacts of all other accounts, so that contacts stay mutual. Accounts with the most new contacts
     * are removed first, because each removal may bring other rosters back within the limit.
     *
     * @param wanted the new contacts of each account; the relation is symmetric
     * @return the reason for each removed account
     */
    public Map<BareJid, String> withoutCrowded(Map<BareJid, Set<BareJid>> wanted) {
        Map<BareJid, String> reasons = new LinkedHashMap<>();
        List<BareJid> candidates = new ArrayList<>(wanted.keySet());
        candidates.removeIf(account -> refusal(account, wanted) == null);
        candidates.sort(Comparator.comparingInt(
                account -> -wanted.getOrDefault(account, Set.of()).size()));
        for (BareJid account : candidates) {
            String refusal = refusal(account, wanted);
            if (refusal != null) {
                reasons.put(account, refusal);
                for (BareJid contact : wanted.getOrDefault(account, Set.of())) {
                    wanted.getOrDefault(contact, new HashSet<>()).remove(account);
                }
                wanted.remove(account);
            }
        }
        wanted.values().removeIf(Set::isEmpty);
        return reasons;
    }

    private @Nullable String refusal(BareJid account, Map<BareJid, Set<BareJid>> wanted) {
        StanzaError error = rosters.refusal(account, roster -> with(roster, wanted.getOrDefault(account, Set.of())));
        return error == null ? null : String.valueOf(error.text());
    }

    private static Roster with(Roster roster, Collection<BareJid> contacts) {
        Roster all = roster;
        for (BareJid contact : contacts) {
            all = all.with(
                    all.contact(contact).inRoster().with(SubscriptionState.BOTH).approved(false));
        }
        return all;
    }

    /**
     * Adds the contacts to the account's roster with the subscription {@code both}, keeping existing names and groups.
     * The caller must also add the account to each contact's roster.
     *
     * @return false if the roster would exceed a limit or the cluster did not commit the change
     */
    public CompletionStage<Boolean> both(BareJid account, Collection<BareJid> contacts) {
        return rosters.change(
                        account,
                        null,
                        (ownRoster, none) -> new RosterUpdate(with(ownRoster, contacts), none, false, List.of(), null))
                .thenApply(draft -> draft.refusal() == null);
    }
}
