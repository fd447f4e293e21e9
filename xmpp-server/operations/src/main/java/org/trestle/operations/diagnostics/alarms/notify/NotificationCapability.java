package org.trestle.operations.diagnostics.alarms.notify;

import static org.trestle.cluster.api.TableKind.LIVE_STATE;

import java.util.List;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.runtime.config.ConfigurationException;

/** Registers the notifications about alarms, by mail and webhook, with the node. */
public final class NotificationCapability {
    public static final Capability DECLARATION = Capability.builder()
            .commands(NotificationCommands::definitions)
            .options(NotificationConfig.REFERENCE, NotificationConfig::read)
            .table("alarms-told", LIVE_STATE)
            .build();

    private NotificationCapability() {}

    public static void install(NodeContext node, AlarmTracker alarms) throws ConfigurationException {
        NotificationConfig config = NotificationConfig.read(node.options());
        node.hooks()
                .add(new NotificationCommands(new AlarmNotifier(
                        config,
                        node.config().node().name(),
                        node.config().data(),
                        node.cluster(),
                        alarms,
                        node.timers(),
                        node.metrics())));
        NotificationConfig.Webhook webhook = config.webhook();
        if (webhook != null) {
            // The URL of a webhook grants access by itself.
            node.hooks().addSecrets(() -> List.of(webhook.url().toString()));
        }
    }
}
