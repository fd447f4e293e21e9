package org.trestle.feature.groups;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.shell.ConsoleException;

/** Adds the registered accounts of a domain to the groups that have all of them as members. Thread-safe; blocks. */
final class AllAccountsSync {
    private final Tables tables;
    private volatile @Nullable String problem;
    private volatile boolean needed = true;

    AllAccountsSync(Tables tables) {
        this.tables = tables;
    }

    /** Returns false if the latest run has found no such group. Does not block. */
    boolean isNeeded() {
        return needed;
    }

    /** Adds the missing members, and returns whether a concurrent change has prevented some of that. */
    boolean run() throws ConsoleException {
        List<String> overfull = new ArrayList<>();
        List<Group> groups = tables.rows(GroupStore.TABLE).stream()
                .map(Group::decode)
                .filter(group -> group.allAccountsOf() != null)
                .toList();
        needed = !groups.isEmpty();
        int rejected = 0;
        for (Group group : groups) {
            rejected += fill(group, overfull);
        }
        problem = overfull.isEmpty()
                ? null
                : "more than " + Group.MAX_MEMBERS + " accounts belong in " + String.join(", ", overfull);
        return rejected > 0;
    }

    private int fill(Group group, List<String> overfull) throws ConsoleException {
        String domain = Objects.requireNonNull(group.allAccountsOf());
        Set<String> members = new HashSet<>(new GroupSnapshot(tables).members(group.id()));
        ChangeBatcher changes = new ChangeBatcher(tables);
        for (RegisteredAccount account : RegisteredAccount.ofDomain(tables, domain)) {
            if (!members.add(account.jid())) {
                continue;
            }
            if (members.size() > Group.MAX_MEMBERS) {
                overfull.add(group.name());
                break;
            }
            Row row = tables.get(Membership.TABLE, account.jid());
            Set<String> ids = GroupStore.idsOf(tables, account.jid());
            ids.add(group.id());
            Membership after = new Membership(Membership.decode(row).displayName(), ids);
            changes.add(
                    GroupStore.putMembership(Change.of(), account, row, after).build());
        }
        return changes.flush();
    }

    /** Describes the groups that had no room for all accounts in the latest run, or returns null. Does not block. */
    @Nullable
    String problem() {
        return problem;
    }
}
