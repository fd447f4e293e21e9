package org.trestle.feature.push;

import java.util.List;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.HelpTopic;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp push} commands, which decide what push notifications (XEP-0357) reveal. */
final class PushCommands {
    private static final OutputFields<Boolean> CONTENT = OutputFields.of(fields ->
            fields.with("Sender and text in notifications", "content", OutputSchema.FLAG, included -> included));

    private final Cluster cluster;

    PushCommands(Cluster cluster) {
        this.cluster = cluster;
    }

    static List<CommandDefinition<PushCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.introducing(
                        HelpTopic.of(
                                "xmpp push",
                                "Messages",
                                "Controls what push notifications contain.",
                                "xmpp push content disable"),
                        CommandDefinition.readOnly(
                                "xmpp push content",
                                "",
                                "shows whether push notifications contain the sender and the text",
                                CONTENT,
                                PushCommands::show)),
                CommandDefinition.change(
                        "xmpp push content enable",
                        "",
                        "includes the sender and the text in push notifications",
                        (commands, request) -> commands.include(true)),
                CommandDefinition.change(
                        "xmpp push content disable",
                        "",
                        "omits the sender and the text from push notifications",
                        (commands, request) -> commands.include(false)));
    }

    static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.flag(
                "push-content", PushPublisher.CONTENT::isSet, "xmpp push content enable", "xmpp push content disable"));
    }

    private boolean show(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return PushPublisher.CONTENT.isSet(cluster.tables());
    }

    private Confirmation include(boolean included) throws ConsoleException {
        Await.appliedEverywhere(cluster, PushPublisher.CONTENT.set(cluster.tables(), included ? true : null));
        return Confirmation.of(
                included
                        ? "push notifications contain the sender and the start of unencrypted text; the operators of the push services can read both"
                        : "push notifications contain neither the sender nor the text");
    }
}
