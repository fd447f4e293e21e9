package org.trestle.feature.muc.model;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.function.Predicate;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.RowFilter;
import org.trestle.protocol.jid.BareJid;

/**
 * The occupants of a room at one moment. A decision that examines them states here what it relies on, which is added to
 * its {@link ReadSet}. If it relied on all of them, every join would conflict with every other.
 *
 * @param all the sessions, in the order in which they joined
 */
public record OccupantSnapshot(BareJid room, Collection<Occupant> all) {
    /** Each account costs every node one pass over the occupants. */
    private static final int MAX_SELECTED_ACCOUNTS = 32;

    /** Requires that the number of sessions has grown by at most {@code more}. */
    public void requireGrowthOfAtMost(long more) {
        ReadSet.require(Precondition.Count.atMost(Occupant.TABLE, prefix(), all.size() + more));
    }

    public void requireAtLeast(int sessions) {
        ReadSet.require(Precondition.Count.atLeast(Occupant.TABLE, prefix(), sessions));
    }

    public void requireUnchanged() {
        ReadSet.require(range("", RowFilter.ALL, each -> true));
    }

    /**
     * Requires the same occupants for a change that removes many of them. A flood of joins must not prevent such a change,
     * so it finally commits regardless, and the room's maintenance removes the occupants that it has missed.
     */
    public void requireUnchangedUnlessContended() {
        ReadSet.requireUnlessContended(range("", RowFilter.ALL, each -> true));
    }

    /** Requires the same occupants among those whose nickname may have this visible form. */
    public void requireSameLookalikes(String visibleForm) {
        RowFilter.SimilarKey filter = new RowFilter.SimilarKey(visibleForm);
        ReadSet.require(range("", filter, each -> filter.matches(each.keySuffix(), 0)));
    }

    void requireSameSecondarySessions(String nick) {
        ReadSet.require(range(
                nick + Occupant.SESSION_SEPARATOR,
                RowFilter.ALL,
                each -> !each.primary() && each.nick().equals(nick)));
    }

    /** Requires the same occupants among those whose role or admission depends on this change of the room. */
    public void requireSameAffected(Room before, Room after) {
        Set<String> changed = new LinkedHashSet<>(before.affiliations().keySet());
        changed.addAll(after.affiliations().keySet());
        changed.removeIf(
                jid -> before.affiliations().get(jid) == after.affiliations().get(jid));
        changed.stream().limit(MAX_SELECTED_ACCOUNTS).forEach(this::requireSameSessionsOf);
        if (changed.size() > MAX_SELECTED_ACCOUNTS
                || changed.stream().anyMatch(jid -> !jid.contains("@"))
                || (after.config().membersOnly() && !before.config().membersOnly())) {
            requireUnchangedUnlessContended();
        }
    }

    /** Requires the same occupants among those with this bare JID. */
    public void requireSameSessionsOf(String account) {
        // The row has the JID in modified UTF-8, which equals UTF-8 only up to the first surrogate.
        String start = account.substring(0, (int)
                account.chars().takeWhile(c -> !Character.isSurrogate((char) c)).count());
        ReadSet.require(range(
                "",
                new RowFilter.FieldPrefix(Occupant.JID_OFFSET_BYTES, start),
                each -> each.jid().toString().startsWith(start)));
    }

    /** @param selected must select the occupants whose rows have the key suffix and match the filter */
    private Precondition range(String suffixStart, RowFilter filter, Predicate<Occupant> selected) {
        LongSummaryStatistics versions =
                all.stream().filter(selected).mapToLong(Occupant::version).summaryStatistics();
        return new Precondition.Range(
                Occupant.TABLE,
                prefix() + suffixStart,
                filter,
                (int) versions.getCount(),
                Math.max(Change.ABSENT, versions.getMax()));
    }

    private String prefix() {
        return room + "/";
    }
}
