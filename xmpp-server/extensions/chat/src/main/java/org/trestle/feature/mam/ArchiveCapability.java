package org.trestle.feature.mam;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.csi.CsiFeature;

/** Declares the message archives of accounts (XEP-0313). */
public final class ArchiveCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .featureBefore(CsiFeature.class, AccountArchiveFeature::new)
            .commands(
                    "xmpp archive",
                    ArchiveEnableDisableCommands::definitions,
                    node -> new ArchiveEnableDisableCommands(node.cluster(), node.settings()))
            .settings(ArchiveEnableDisableCommands::settings)
            .table("of-account.archive-preferences", CONFIGURATION)
            .liveTable("archive-senders", "It detects the duplicates that a running session sends.")
            .metric("xmpp.archive.messages", "Messages that this node has committed to the archives of accounts.")
            .metric("xmpp.archive.queries", "Queries of the archives of accounts.")
            .metric(
                    "xmpp.archive.refused",
                    "Messages that were returned to their senders because they could not be archived.")
            .build();

    private ArchiveCapability() {}
}
