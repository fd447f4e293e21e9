package org.trestle.feature.groups;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.AccessKind;
import org.trestle.admin.backup.BackupRule;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.NodeContext;
import org.trestle.cluster.api.Row;

/** The access that an account has through its groups. */
public final class GroupAccess implements BackupRule.Access {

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

    @Override
    public String table() {
        return Membership.TABLE;
    }

    @Override
    public List<Grant> returning(@Nullable Row current, Row saved) {
        return Membership.decode(current)
                        .groups()
                        .containsAll(Membership.decode(saved).groups())
                ? List.of()
                : List.of(new Grant(AccessKind.GROUP_MEMBER, saved.key()));
    }
}
