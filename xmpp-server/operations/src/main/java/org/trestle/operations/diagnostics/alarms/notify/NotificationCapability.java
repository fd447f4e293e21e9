package org.trestle.operations.diagnostics.alarms.notify;

import java.util.List;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.runtime.config.ConfigurationException;

/** Registers the notifications about alarms, by mail and webhook, with the node. */
public final class NotificationCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "xmpp alarms test",
                    NotificationCommands::definitions,
                    (node, parts) -> new NotificationCommands(parts.notifier()))
            .install((node, parts) -> node.hooks().addSecrets(parts::secrets))
            .options(NotificationConfig.REFERENCE, NotificationConfig::read)
            .liveTable("alarms-told", "It lists the alarms that have been sent. A restored cluster must send its own.")
            .contacts((node, parts) ->
                    parts.notifier().destinations().stream().map(name -> "the recipients of its alarms (" + name + ")"))
            .build();

    private NotificationCapability() {}

    /** @param secrets the values of options that support bundles must not contain */
    public record Parts(AlarmNotifier notifier, List<String> secrets) {}

    public static Parts parts(NodeContext node, AlarmTracker alarms) throws ConfigurationException {
        NotificationConfig config = NotificationConfig.read(node.options());
        AlarmNotifier notifier = new AlarmNotifier(
                config,
                node.config().node().name(),
                node.config().data(),
                node.cluster(),
                alarms,
                node.timers(),
                node.metrics());

        // The URL of a webhook grants access by itself.
        NotificationConfig.Webhook webhook = config.webhook();
        return new Parts(
                notifier, webhook == null ? List.of() : List.of(webhook.url().toString()));
    }
}
