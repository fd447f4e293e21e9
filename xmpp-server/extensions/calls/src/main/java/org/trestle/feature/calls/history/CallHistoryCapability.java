package org.trestle.feature.calls.history;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.TableKind;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.net.outbound.WebhookUrl;

/** Registers the records of calls and their webhook with the node. */
public final class CallHistoryCapability {
    public static final Capability<BooleanSupplier> DECLARATION = Capability.builder(BooleanSupplier.class)
            .commands(
                    CallHistoryCommands::definitions,
                    node -> new CallHistoryCommands(
                            CallsCapability.stores(node), node.store(), node.timers(), node.random()))
            .install(CallHistoryCapability::install)
            .settings(CallHistoryCommands::settings)
            .table(CallWebhook.TABLE, TableKind.CONFIGURATION)
            .liveTable(
                    CallHistoryStore.TOTALS_TABLE,
                    "It counts the events of one cluster. The records of calls are saved.")
            .secret(StoredSecret.of(
                    "call-webhook",
                    "run \"call webhook set <url> --new-secret\", with a new URL if that contains a token",
                    CallWebhook.TABLE))
            .contacts((node, parts) -> Stream.ofNullable(
                            CallWebhook.of(node.cluster().tables()))
                    .map(webhook -> "the webhook for calls at "
                            + WebhookUrl.of(webhook.url()).host()
                            + ", and sends the events that were undelivered in the backup"))
            .build();

    private CallHistoryCapability() {}

    /** @param sends whether this node is the one that posts events to the webhook */
    private static void install(NodeContext node, BooleanSupplier sends) {
        Cluster cluster = node.cluster();
        NodeHooks hooks = node.hooks();
        hooks.addSecrets(() -> {
            CallWebhook webhook = CallWebhook.of(cluster.tables());
            return webhook == null
                    ? List.of()
                    : List.of(webhook.secret(), webhook.url().toString());
        });
        hooks.closeWithNode(
                "call history", new CallHistoryTasks(cluster, node.store(), node.timers(), node.metrics(), sends));
    }
}
