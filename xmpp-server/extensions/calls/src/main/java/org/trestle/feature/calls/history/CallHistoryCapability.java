package org.trestle.feature.calls.history;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.trestle.admin.backup.DependentData;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.calls.admin.CallsCapability;
import org.trestle.net.outbound.WebhookUrl;
import org.trestle.runtime.console.DataLoss;
import org.trestle.store.StoreReader;

/** Registers the records of calls and their webhook with the node. */
public final class CallHistoryCapability {
    public static final Capability<BooleanSupplier> DECLARATION = Capability.builder(BooleanSupplier.class)
            .commands(
                    "call",
                    CallHistoryCommands::definitions,
                    node -> new CallHistoryCommands(
                            CallsCapability.stores(node), node.store(), node.timers(), node.random()))
            .install(CallHistoryCapability::install)
            .settings(CallHistoryCommands::settings)
            .table(CallWebhook.TABLE, TableKind.CONFIGURATION)
            .dependentData(new Retention())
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

    /** Keeps a rollback from shortening the retention of existing records. */
    private static final class Retention implements DependentData {
        @Override
        public CompletionStage<DataLoss> lossFromSetting(Change.Op write, Tables tables, StoreReader store) {
            return CallHistoryStore.endangersRecords(write, tables, store)
                    .thenApply(endangers -> endangers
                            ? DataLoss.of("records of calls sooner (\"call history status\")")
                            : DataLoss.NONE);
        }
    }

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
