package org.trestle.operations.sessions;

import java.util.ArrayList;
import java.util.List;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.server.ConnectedPeerInfo;

/** Lists a node's connections from the replicated session directory, for use when the node does not respond. */
public record UnresponsiveNodeSessionLister(
        ClusterSessionDirectory directory,
        Accounts accounts,
        CallBridges callBridges,
        ClusterWideSettingsStore settings) {

    /** Returns the connections on {@code node} whose JID contains {@code part}. */
    List<ConnectionInfo> of(Peer node, String part) {
        List<ConnectionInfo> found = new ArrayList<>();
        for (Account account : accounts.listWithGuests()) {
            for (Binding binding : directory.bindings(account.jid())) {
                String jid = binding.account() + "/" + binding.resource();
                if (binding.node().equals(node.id()) && SessionQuery.contains(jid, part)) {
                    found.add(connection(jid, node, ConnectedPeerInfo.Role.SESSION));
                }
            }
        }
        for (String name : callBridges.componentNames()) {
            for (String jid : ComponentAddresses.all(name, settings.domainNames())) {
                List<ComponentConnectionEntry> attachments =
                        SessionQuery.contains(jid, part) ? directory.attachments(jid) : List.of();
                for (ComponentConnectionEntry attachment : attachments) {
                    if (attachment.node().equals(node.id())) {
                        boolean active = attachment.equals(attachments.get(0));
                        found.add(connection(
                                jid, node, active ? ConnectedPeerInfo.Role.ACTIVE : ConnectedPeerInfo.Role.STAND_BY));
                    }
                }
            }
        }
        return found;
    }

    private static ConnectionInfo connection(String jid, Peer node, ConnectedPeerInfo.Role role) {
        return new ConnectionInfo(jid, node.name(), ConnectionInfo.roleName(role), null);
    }
}
