package org.trestle.feature.pubsub.admin;

import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.feature.pubsub.PubSubAdministration;
import org.trestle.feature.pubsub.PubSubFeature;
import org.trestle.feature.pubsub.store.PubSubAccess;
import org.trestle.feature.pubsub.store.PubSubScheduler;
import org.trestle.feature.turn.extdisco.ExtDiscoFeature;

/** Declares publish-subscribe (XEP-0060), and the personal data that is stored in its nodes. */
public final class PubSubCapability {
    public static final Capability<PubSubAdministration> DECLARATION = Capability.builder(PubSubAdministration.class)
            .featureBefore(ExtDiscoFeature.class, PubSubFeature::new)
            .commands(
                    "xmpp pubsub",
                    PubSubCommands::definitions,
                    (node, administration) -> new PubSubCommands(node.cluster(), administration))
            .helpAfter("xmpp export")
            // The DURABLE_STATE tables of publish-subscribe are indexes; the data itself is in the store.
            .table("pubsub-nodes", DURABLE_STATE)
            .table("of-account.pubsub-members", DURABLE_STATE)
            .table("of-account.avatar", DURABLE_STATE)
            .liveTable("of-account.pubsub-remote", "It follows the presence of remote contacts, which they send again.")
            .access(PubSubAccess::grantsOf, "of-account.pubsub-members")
            .metric(
                    "xmpp.pubsub.notifications",
                    "Event notifications of PEP and of the publish-subscribe service that were sent.")
            .metric("xmpp.pubsub.requests", "PEP, publish-subscribe, vCard and private XML requests, by `outcome`.")
            .limits(() -> List.of(PubSubScheduler.PUBSUB_REQUESTS))
            .build();

    private PubSubCapability() {}
}
