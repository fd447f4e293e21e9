package org.trestle.feature.roster;

import java.util.List;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.NodeContext;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.cluster.api.Row;

/** The access that an account has to the presence and the published data of its contacts. */
public final class ContactAccess {
    private ContactAccess() {}

    /** Returns one grant for all subscriptions. The contacts have approved them, so only they or a deletion end them. */
    public static List<AccessGrant> grantsOf(NodeContext node, String jid) {
        Row row = node.cluster().tables().get(RosterStore.TABLE, jid);
        long subscriptions;
        try {
            subscriptions = row == null
                    ? 0
                    : RosterCodec.decode(row.value()).contacts().stream()
                            .filter(contact -> contact.state().to())
                            .count();
        } catch (UnreadableDataException unreadable) {
            return List.of(); // An unreadable roster is treated as empty everywhere.
        }
        return subscriptions == 0
                ? List.of()
                : List.of(new AccessGrant(
                        AccessGrant.Kind.CONTACTS, jid, "subscriptions to presence: " + subscriptions, null));
    }
}
