package org.trestle.feature.ldap;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.roster.SharedRosterStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.shell.ConsoleException;

/** Turns the groups of a directory into shared rosters. Not thread-safe; blocks. */
final class SharedRosterSync {
    /** The maximum size of a group. The stored data and the presence traffic grow with the square of the size. */
    static final int MAX_GROUP_MEMBERS = 500;

    private static final int MAX_CHANGE_BYTES = 200 << 10;

    private final Tables tables;
    private final SharedRosterStore rosters;
    private final String domain;

    /** The display names and groups from which the last synchronization computed the rosters. */
    private List<Map<String, ?>> input = List.of();

    /** For each account, the roster version that was last found to match the directory data in {@link #input}. */
    private final Map<String, Long> verified = new HashMap<>();

    SharedRosterSync(Tables tables, String domain) {
        this.tables = tables;
        this.rosters = new SharedRosterStore(tables);
        this.domain = domain;
    }

    /**
     * Updates the shared rosters until {@code timeIsUp} returns true. Returns the number of accounts that remain to be
     * updated in the next run.
     *
     * @param accounts the names of all accounts that are linked to LDAP entries
     * @param displayNames the display names of the users who may log in and have an account
     * @param groups the members of each group
     */
    int run(
            Set<String> accounts,
            Map<String, String> displayNames,
            Map<String, Set<String>> groups,
            BooleanSupplier timeIsUp,
            List<String> problems)
            throws ConsoleException {
        List<Map<String, ?>> current = List.of(displayNames, groups);
        if (!current.equals(input)) {
            input = current;
            verified.clear();
        }
        verified.keySet().retainAll(accounts);
        Map<String, List<String>> groupsOfUser = new HashMap<>();
        groups.forEach((group, members) -> {
            if (members.size() > MAX_GROUP_MEMBERS) {
                problems.add("the group " + group + " has more than " + MAX_GROUP_MEMBERS
                        + " members and is not a shared roster; exclude it with --roster-groups");
            } else {
                members.forEach(member -> groupsOfUser
                        .computeIfAbsent(member, first -> new ArrayList<>())
                        .add(group));
            }
        });
        List<String> refused = new ArrayList<>();
        List<Change.Op> batch = new ArrayList<>();
        int remaining = 0;
        for (String name : accounts) {
            BareJid account = BareJid.of(name, domain);
            long version = rosters.version(account);
            if (Objects.equals(verified.get(name), version)) {
                continue;
            }
            if (timeIsUp.getAsBoolean()) {
                remaining++;
                continue;
            }
            List<Change.Op> ops;
            try {
                ops = rosters.plan(
                                account,
                                contacts(name, groupsOfUser.getOrDefault(name, List.of()), groups, displayNames))
                        .ops();
            } catch (IllegalArgumentException overLimit) {
                refused.add(name);
                continue;
            }
            if (ops.isEmpty()) {
                verified.put(name, version);
            } else if (bytes(batch) + bytes(ops) > MAX_CHANGE_BYTES) {
                remaining += commit(batch);
            }
            batch.addAll(ops);
        }
        if (!refused.isEmpty()) {
            problems.add("the shared contacts do not fit into the rosters of " + SyncPlan.abbreviate(refused)
                    + "; select fewer groups with --roster-groups");
        }
        return remaining + commit(batch);
    }

    private Map<BareJid, SharedRosterStore.SharedContact> contacts(
            String name, List<String> ownGroups, Map<String, Set<String>> groups, Map<String, String> displayNames) {
        Map<BareJid, SharedRosterStore.SharedContact> contacts = new LinkedHashMap<>();
        for (String group : ownGroups) {
            for (String member : groups.getOrDefault(group, Set.of())) {
                if (!member.equals(name)) {
                    contacts.computeIfAbsent(
                                    BareJid.of(member, domain),
                                    first -> new SharedRosterStore.SharedContact(
                                            displayNames.getOrDefault(member, ""), new ArrayList<>(1)))
                            .groups()
                            .add(group);
                }
            }
        }
        return contacts;
    }

    private static int bytes(List<Change.Op> ops) {
        return ops.stream()
                .mapToInt(op ->
                        op.value().length + op.table().length() + 3 * op.key().length())
                .sum();
    }

    /**
     * Commits a batch of roster writes and empties the list. Returns 0 on success. If a concurrent roster change made
     * the commit fail, returns the number of accounts in the batch, which remain to be updated.
     */
    private int commit(List<Change.Op> batch) throws ConsoleException {
        boolean applied = batch.isEmpty()
                || LdapAccountWriter.await(tables.commit(new Change(batch))).applied();
        int accounts = (int) batch.stream().map(Change.Op::key).distinct().count();
        batch.clear();
        return applied ? 0 : accounts;
    }
}
