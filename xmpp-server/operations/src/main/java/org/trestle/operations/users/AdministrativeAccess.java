package org.trestle.operations.users;

import java.util.ArrayList;
import java.util.List;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.AccessGrant.Kind;
import org.trestle.admin.capability.NodeContext;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.operations.cluster.NodeInvitationCreators;

/** The ways to manage the cluster that a person may know. Others may depend on them, so they are listed and never ended. */
final class AdministrativeAccess {
    private AdministrativeAccess() {}

    /** @param administrator whether the account has or had that role, with which it could set any password and read any secret */
    static List<AccessGrant> grantsOf(NodeContext node, String jid, boolean administrator) {
        List<AccessGrant> grants = new ArrayList<>();
        for (Operator operator : OperatorAccountStore.list(node.cluster().tables())) {
            boolean namesake = jid.startsWith(operator.name() + "@");
            if (namesake || administrator) {
                grants.add(new AccessGrant(
                        Kind.OPERATOR,
                        operator.name(),
                        (namesake ? "has the user's name" : "an administrator may have set its password or an SSH key")
                                + "; \"user del " + operator.name() + "\" deletes it",
                        null));
            }
        }
        if (administrator) {
            new NodeInvitationCreators(node)
                    .withoutCreator()
                    .forEach(invitation -> grants.add(new AccessGrant(
                            Kind.NODE_INVITATION,
                            invitation.id(),
                            "of unknown origin, until " + invitation.expires()
                                    + "; \"xmpp cluster ca rotate\" revokes it",
                            null)));
            grants.add(new AccessGrant(
                    Kind.KNOWN_SECRET,
                    "other accounts",
                    "an administrator may have added accounts, set passwords or appointed administrators; review \"xmpp user list\"",
                    null));
            grants.add(new AccessGrant(
                    Kind.KNOWN_SECRET,
                    "the cluster's secrets",
                    "an administrator can read most of them; see \"xmpp cluster secrets list\"",
                    null));
        }
        return grants;
    }
}
