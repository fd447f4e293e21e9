package org.trestle.feature.groups;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;

/** All groups and their members at one log index. Creating it reads every membership, so it must not run on an event loop. */
final class GroupSnapshot {
    private final Map<String, Group> groups = new HashMap<>();
    private final Map<String, Membership> memberships = new LinkedHashMap<>();
    private final Map<String, List<String>> members = new HashMap<>();
    private final Map<String, Long> latestVersions = new HashMap<>();

    /** A value that changes whenever a group, its set of members or the display name of a member changes. */
    record Revision(String group, long latestVersion, int members) {}

    GroupSnapshot(Tables tables) {
        TablesSnapshot image = tables.image();
        image.rows(GroupStore.TABLE).forEachRemaining(row -> {
            groups.put(row.key(), Group.decode(row));
            latestVersions.put(row.key(), row.version());
        });
        image.rows(Membership.TABLE).forEachRemaining(row -> {
            Membership membership =
                    RegisteredAccount.find(image, row.key()) == null ? Membership.NONE : Membership.decode(row);
            memberships.put(row.key(), membership);
            for (String id : membership.groups()) {
                members.computeIfAbsent(id, first -> new ArrayList<>()).add(row.key());
                latestVersions.merge(id, row.version(), Math::max);
            }
        });
    }

    /** Returns the accounts that are or were members of a group. */
    Set<String> accounts() {
        return memberships.keySet();
    }

    List<Group> groupsOf(String account) {
        return memberships.getOrDefault(account, Membership.NONE).groups().stream()
                .map(groups::get)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(Group::name))
                .toList();
    }

    boolean exists(String id) {
        return groups.containsKey(id);
    }

    /** Returns the bare JIDs of a group's members in order. A deleted group has none. */
    List<String> members(String id) {
        return exists(id) ? members.getOrDefault(id, List.of()) : List.of();
    }

    Revision revision(Group group) {
        return new Revision(
                group.id(),
                latestVersions.getOrDefault(group.id(), 0L),
                members(group.id()).size());
    }
}
