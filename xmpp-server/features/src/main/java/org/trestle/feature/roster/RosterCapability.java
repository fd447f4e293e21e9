package org.trestle.feature.roster;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.carbons.CarbonsFeature;

/** Declares rosters and presence subscriptions (RFC 6121). */
public final class RosterCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .featureBefore(CarbonsFeature.class, RosterFeature::new)
            .commands(
                    RosterImportCommands::definitions,
                    node -> new RosterImportCommands(node.cluster(), node.accounts()))
            .helpAfter("xmpp user end-access")
            .table("of-account.shared-contacts", CONFIGURATION)
            .table("of-account.rosters", CONFIGURATION)
            .access(ContactAccess::grantsOf, "of-account.rosters")
            .build();

    private RosterCapability() {}
}
