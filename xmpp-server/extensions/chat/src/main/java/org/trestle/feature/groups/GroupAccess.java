package org.trestle.feature.groups;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.NodeContext;
import org.trestle.cluster.api.Row;

/** The access that an account has through its groups. */
public final class GroupAccess {
    private GroupAccess() {}

    /** Returns the account's groups. Only its directory can remove a member from an LDAP group. */
    public static List<AccessGrant> grantsOf(NodeContext node, String jid) {
        GroupStore store = new GroupStore(node.cluster());
        return GroupStore.idsOf(node.cluster().tables(), jid).stream()
                .map(store::byId)
                .filter(Objects::nonNull)
                .map(group -> group.includesAutomatically(jid)
                        ? new AccessGrant(AccessGrant.Kind.GROUP, group.name(), "has all accounts of the domain", null)
                        : group.directory() == null
                                ? new AccessGrant(
                                        AccessGrant.Kind.GROUP,
                                        group.name(),
                                        "",
                                        () -> store.removeMembers(group, List.of(jid)))
                                : new AccessGrant(AccessGrant.Kind.GROUP, group.qualifiedName(), "from LDAP", null))
                .toList();
    }

    /** Returns whether {@code saved} is a row of memberships that has a group which the current row lacks. */
    public static boolean addsMembership(@Nullable Row current, Row saved) {
        return saved.table().equals(Membership.TABLE)
                && !Membership.decode(current)
                        .groups()
                        .containsAll(Membership.decode(saved).groups());
    }
}
