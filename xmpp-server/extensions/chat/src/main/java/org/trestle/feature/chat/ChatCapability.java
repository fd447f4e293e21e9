package org.trestle.feature.chat;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.adhoc.AdHocFeature;
import org.trestle.feature.bind.Bind2Feature;
import org.trestle.feature.blocking.BlockingFeature;
import org.trestle.feature.carbons.CarbonsFeature;
import org.trestle.feature.csi.CsiFeature;
import org.trestle.feature.last.LastActivityFeature;
import org.trestle.feature.offline.OfflineFeature;
import org.trestle.feature.offline.OfflineMessageBackup;
import org.trestle.feature.offline.OfflineStore;
import org.trestle.feature.stanzaid.StanzaIdFeature;

/** Declares the chat features that have no commands or options. */
public final class ChatCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .featureBefore(Bind2Feature.class, CarbonsFeature::new)
            .featureBefore(Bind2Feature.class, BlockingFeature::new)
            .featureBefore(Bind2Feature.class, StanzaIdFeature::new)
            .featureBefore(Bind2Feature.class, OfflineFeature::new)
            .featureBefore(Bind2Feature.class, CsiFeature::new)
            .featureBefore(AdHocFeature.class, LastActivityFeature::new)
            .table("of-account.blocking", CONFIGURATION)
            .table("of-account.last-seen", DURABLE_STATE)
            .table("of-account.offline", DURABLE_STATE)
            .backupRule(new OfflineMessageBackup())
            .table("of-account.offline-overflow", DURABLE_STATE)
            .liveTable(
                    "of-account.offline-taker",
                    "It names the session that is receiving offline messages. The messages are saved.")
            .metric("xmpp.csi.saved", "Stanzas not sent to inactive clients (XEP-0352).")
            .metric("xmpp.last.dropped", "Last-activity updates dropped because too many were waiting to be committed.")
            .metric("xmpp.offline.bytes", "Bytes of stored offline messages.")
            .metric("xmpp.offline.delivered", "Offline messages delivered.")
            .metric("xmpp.offline.messages", "Stored offline messages.")
            .metric("xmpp.offline.refused", "Messages that could not be stored for an offline user.")
            .metric("xmpp.offline.stored", "Messages stored for offline users.")
            .limits(() -> List.of(OfflineStore.OFFLINE_ANONYMOUS))
            .build();

    private ChatCapability() {}
}
