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
                    ArchiveEnableDisableCommands::definitions,
                    node -> new ArchiveEnableDisableCommands(node.cluster(), node.settings()))
            .settings(ArchiveEnableDisableCommands::settings)
            .table("of-account.archive-preferences", CONFIGURATION)
            .build();

    private ArchiveCapability() {}
}
