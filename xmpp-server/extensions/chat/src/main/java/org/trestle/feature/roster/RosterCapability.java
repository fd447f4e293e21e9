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
                    "xmpp user import-contacts",
                    RosterImportCommands::definitions,
                    node -> new RosterImportCommands(node.cluster(), node.accounts(), node::primaryDomain))
            .helpAfter("xmpp user end-access")
            .table("of-account.shared-contacts", CONFIGURATION)
            .table("of-account.rosters", CONFIGURATION)
            .access(ContactAccess::grantsOf, "of-account.rosters")
            .metric("xmpp.roster.changes", "Roster changes committed.")
            .metric("xmpp.roster.conflicts", "Roster changes retried because of a concurrent change.")
            .metric("xmpp.roster.failures", "Roster changes that the cluster could not commit.")
            .metric("xmpp.roster.pushes", "Roster pushes sent.")
            .metric("xmpp.roster.refused", "Roster changes refused, by `limit`.")
            .metric("xmpp.roster.unreadable", "Stored rosters that could not be decoded.")
            .build();

    private RosterCapability() {}
}
