package org.trestle.operations.cluster;

import static org.trestle.cluster.api.TableKind.LIVE_STATE;

import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.Capability;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.MachineRecovery;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.runtime.pki.PkiFileResolver;

/** Declares the membership of the cluster, its CA and the replacement of its secrets. Its own tables are in {@link TableCatalog}. */
public final class ClusterCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    ClusterCommands::definitions,
                    (node, parts) -> new ClusterCommands(
                            node.cluster(),
                            parts.membership(),
                            parts.files(),
                            parts.xmpp(),
                            parts.blockedRestarts(),
                            new NodeInvitationCreators(node)))
            .commands(
                    MachineCommands::definitions,
                    (node, parts) -> new MachineCommands(node.cluster(), parts.machines(), parts.ownAddress()))
            .commands(
                    ClusterCaCommands::definitions,
                    (node, parts) -> new ClusterCaCommands(
                            node.cluster(), parts.certificates(), parts.clusterKey(), node.capabilities()))
            .commands(SecretCommands::definitions, node -> new SecretCommands(node, node.capabilities()))
            .install(NodeInvitationCreators::install)
            .table(NodeInvitationCreators.TABLE, LIVE_STATE)
            .access((node, jid) -> new NodeInvitationCreators(node).grantsOf(jid), NodeInvitationCreators.TABLE)
            .build();

    private ClusterCapability() {}

    public record Parts(
            Membership membership,
            PkiFileResolver files,
            XmppServiceToggle xmpp,
            AlarmTracker.Source blockedRestarts,
            MachineRecovery machines,
            MachineCommands.OwnAddress ownAddress,
            ClusterCertificates certificates,
            ClusterKey clusterKey) {}
}
