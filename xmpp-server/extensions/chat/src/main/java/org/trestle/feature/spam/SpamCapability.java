package org.trestle.feature.spam;

import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.blocking.BlockingFeature;

/** Registers spam reports and the protection against strangers with the node. */
public final class SpamCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .featureAfter(BlockingFeature.class, SpamReportFeature::new)
            .commands("xmpp spam", SpamCommands::definitions, node -> new SpamCommands(node.cluster(), node.accounts()))
            .settings(SpamCommands::settings)
            .table(SpamReportStore.TABLE, DURABLE_STATE)
            .table(CorrespondentStore.TABLE, DURABLE_STATE)
            .metric(SpamReportFeature.REPORTS_METER, "Spam and abuse reports that users have sent.")
            .metric(
                    StrangerFilter.REFUSED_METER,
                    "Messages and invitations that were refused because their sender is a stranger.")
            .build();

    private SpamCapability() {}
}
