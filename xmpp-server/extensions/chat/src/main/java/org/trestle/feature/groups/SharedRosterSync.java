package org.trestle.feature.groups;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.NameLists;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.roster.SharedRosterStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Removes the members of groups that version 1.0.0 has copied into stored rosters, and reports the accounts whose groups
 * are too large together. Thread-safe; blocks.
 */
public final class SharedRosterSync {
    private static final int MAX_LISTED_ACCOUNTS = 5;

    /** The state in which a roster was found to agree with the account's groups, or to have no room for their members. */
    private record Checked(long rosterVersion, List<GroupSnapshot.Revision> groups, boolean fits) {}

    private final Cluster cluster;
    private final SharedRosterStore rosters;
    private final Object lock = new Object();

    /** The result of the latest check of each account. Guarded by the lock. */
    private final Map<String, Checked> checked = new HashMap<>();

    private volatile List<String> overfull = List.of();

    public SharedRosterSync(Cluster cluster) {
        this.cluster = cluster;
        this.rosters = new SharedRosterStore(cluster.tables());
    }

    /**
     * Stores the groups of an LDAP directory, and then does the same as {@link #run}.
     */
    public int run(DirectoryGroups directory, BooleanSupplier timeIsUp, List<String> problems) throws ConsoleException {
        synchronized (lock) {
            int rejected = directory.store(cluster, problems);
            int remaining = rejected > 0 ? rejected : run(timeIsUp);
            List<String> refused = overfull.stream()
                    .filter(account -> account.endsWith("@" + directory.domain()))
                    .toList();
            if (!refused.isEmpty() && !directory.members().isEmpty()) {
                problems.add(describe(refused) + "; select fewer groups with --roster-groups");
            }
            return remaining;
        }
    }

    /** Updates rosters until {@code timeIsUp} returns true. Returns the number of accounts that remain for the next run. */
    int run(BooleanSupplier timeIsUp) throws ConsoleException {
        synchronized (lock) {
            GroupSnapshot snapshot = new GroupSnapshot(cluster.tables());
            checked.keySet().retainAll(snapshot.accounts());
            ChangeBatcher changes = new ChangeBatcher(cluster.tables());
            int remaining = 0;
            for (String jid : snapshot.accounts()) {
                BareJid account = BareJid.of(jid);
                List<Group> groups = snapshot.groupsOf(jid).stream()
                        .filter(Group::sharedRoster)
                        .toList();
                List<GroupSnapshot.Revision> revisions =
                        groups.stream().map(snapshot::revision).toList();
                long version = rosters.version(account);
                Checked last = checked.get(jid);
                if (last != null
                        && last.rosterVersion() == version
                        && last.groups().equals(revisions)) {
                    continue;
                }
                if (timeIsUp.getAsBoolean()) {
                    remaining++;
                    continue;
                }
                Change change;
                try {
                    change = rosters.removeCopies(account);
                } catch (IllegalArgumentException overLimit) {
                    checked.put(jid, new Checked(version, revisions, false));
                    continue;
                }
                if (change.ops().isEmpty()) {
                    int contacts = revisions.stream()
                            .mapToInt(GroupSnapshot.Revision::members)
                            .sum();
                    checked.put(jid, new Checked(version, revisions, contacts <= Group.MAX_SHARED_CONTACTS));
                } else {
                    checked.remove(jid);
                    changes.add(change);
                }
            }
            overfull = checked.entrySet().stream()
                    .filter(account -> !account.getValue().fits())
                    .map(Map.Entry::getKey)
                    .sorted()
                    .toList();
            return remaining + changes.flush();
        }
    }

    /** Describes the rosters that had no room for their shared contacts in the latest run, or returns null. Does not block. */
    @Nullable
    String problem() {
        List<String> accounts = overfull;
        return accounts.isEmpty() ? null : describe(accounts);
    }

    private static String describe(List<String> accounts) {
        return "the shared contacts do not fit into the rosters of "
                + NameLists.abbreviate(accounts, MAX_LISTED_ACCOUNTS);
    }
}
