package org.trestle.feature.push;

import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.Map;
import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;

/** Registers push notifications (XEP-0357) with the node. */
public final class PushCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .feature(PushFeature::new)
            .commands("xmpp push", PushCommands::definitions, node -> new PushCommands(node.cluster()))
            .settings(PushCommands::settings)
            .table(PushRegistrationStore.TABLE, DURABLE_STATE)
            .secret(StoredSecret.of(
                    "push-secrets",
                    "they can only wake a device, and only its app can replace them",
                    PushRegistrationStore.TABLE))
            .metric(
                    "xmpp.push.notifications",
                    "Push notifications that were sent, that their service accepted, that failed, or that were dropped at the node's limit.")
            .contacts((node, parts) -> node.cluster().tables().size(PushRegistrationStore.TABLE) == 0
                    ? Stream.empty()
                    : Stream.of("the push services of its users' devices"))
            .build();

    private PushCapability() {}

    /** Returns the devices of an account that get notifications, each with the resource that it last used. */
    public static Map<String, String> devices(Cluster cluster, BareJid account) {
        return PushRegistrationStore.devices(cluster, account);
    }
}
