package org.trestle.feature.groups;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.roster.SharedRosterStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The groups that the LDAP directory of a domain defines.
 *
 * @param accounts the user names of all accounts that are linked to LDAP entries
 * @param displayNames the display names of the users who may log in and have an account
 * @param members the user names of the members, by group name
 */
public record DirectoryGroups(
        String domain, Set<String> accounts, Map<String, String> displayNames, Map<String, Set<String>> members) {

    /**
     * Makes these the stored groups of the directory, and leaves all other memberships as they are. Returns the number of
     * changes that must be repeated. Blocks.
     */
    int store(Cluster cluster, List<String> problems) throws ConsoleException {
        Tables tables = cluster.tables();
        Map<String, Row> stored = new HashMap<>();
        for (Row row : tables.rows(GroupStore.TABLE)) {
            Group group = Group.decode(row);
            if (domain.equals(group.directory())) {
                stored.put(GroupStore.nameKey(group.name()), row);
            }
        }
        ChangeBatcher changes = new ChangeBatcher(tables);
        Map<String, String> ids = new HashMap<>();
        Map<String, Set<String>> idsByUser = new HashMap<>();
        int vacancies = GroupStore.MAX_GROUPS - tables.size(GroupStore.TABLE);
        int omitted = 0;
        for (Map.Entry<String, Set<String>> group : members.entrySet()) {
            String key = GroupStore.nameKey(group.getKey());
            Row row = stored.get(key);
            if (group.getValue().size() > Group.MAX_MEMBERS) {
                problems.add("the group " + group.getKey() + " has more than " + Group.MAX_MEMBERS
                        + " members and is not a shared roster; exclude it with --roster-groups");
                continue;
            }
            if (!ids.containsKey(key)) {
                Group wanted =
                        new Group(row == null ? GroupStore.newId() : row.key(), group.getKey(), "", true, domain, null);
                if (row == null && vacancies-- <= 0) {
                    omitted++;
                    continue;
                } else if (row == null) {
                    changes.add(GroupStore.creation(Change.of(), wanted).build());
                } else if (!Group.decode(row).equals(wanted)) {
                    changes.add(Change.of()
                            .put(GroupStore.TABLE, row.key(), wanted.encode(), row.version())
                            .build());
                }
                ids.put(key, wanted.id());
            }
            group.getValue()
                    .forEach(user -> idsByUser
                            .computeIfAbsent(user, first -> new HashSet<>())
                            .add(ids.get(key)));
        }
        if (omitted > 0) {
            problems.add(omitted + " groups exceed the limit of " + GroupStore.MAX_GROUPS
                    + "; select fewer with --roster-groups");
        }
        for (Map.Entry<String, Row> group : stored.entrySet()) {
            if (!ids.containsKey(group.getKey())) {
                changes.add(GroupStore.deletion(Change.of(), group.getValue()).build());
            }
        }
        int rejected = changes.flush();
        return rejected > 0 ? rejected : storeMemberships(tables, Set.copyOf(ids.values()), idsByUser);
    }

    private int storeMemberships(Tables tables, Set<String> directoryIds, Map<String, Set<String>> idsByUser)
            throws ConsoleException {
        Set<String> all = new HashSet<>(idsByUser.keySet());
        all.addAll(accounts);
        SharedRosterStore rosters = new SharedRosterStore(tables);
        ChangeBatcher changes = new ChangeBatcher(tables);
        for (String user : all) {
            BareJid account = BareJid.of(user, domain);
            RegisteredAccount registered = RegisteredAccount.find(tables, account.toString());
            if (registered == null) {
                continue;
            }
            Row row = tables.get(Membership.TABLE, account.toString());
            Set<String> ids = GroupStore.idsOf(tables, account.toString());
            ids.removeAll(directoryIds);
            ids.addAll(idsByUser.getOrDefault(user, Set.of()));
            Membership before = Membership.decode(row);
            Membership after = new Membership(displayNames.getOrDefault(user, before.displayName()), ids);
            // Earlier releases shared contacts without recording memberships. Such an account needs a row to lose them.
            if (row == null ? !ids.isEmpty() || rosters.hasSharedContacts(account) : !after.equals(before)) {
                changes.add(GroupStore.putMembership(Change.of(), registered, row, after)
                        .build());
            }
        }
        return changes.flush();
    }
}
