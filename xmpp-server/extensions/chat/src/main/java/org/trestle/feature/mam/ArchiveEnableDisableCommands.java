package org.trestle.feature.mam;

import java.util.List;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** The {@code xmpp archive} commands, which turn message archives (XEP-0313) on and off for the whole cluster. */
public final class ArchiveEnableDisableCommands {
    private record Status(boolean enabled, boolean active) {}

    private static final OutputFields<Status> STATUS =
            OutputFields.of(fields -> fields.with("Enabled", "enabled", OutputSchema.FLAG, Status::enabled)
                    .with("Active", "active", OutputSchema.FLAG, Status::active));

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;

    public ArchiveEnableDisableCommands(Cluster cluster, ClusterWideSettingsStore settings) {
        this.cluster = cluster;
        this.settings = settings;
    }

    public static List<CommandDefinition<ArchiveEnableDisableCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp archive",
                        "",
                        "shows whether the messages of accounts and rooms are archived",
                        STATUS,
                        ArchiveEnableDisableCommands::show),
                CommandDefinition.change(
                        "xmpp archive on",
                        "",
                        "archives the messages of accounts and rooms; this is the default",
                        (commands, request) -> commands.turnOn()),
                CommandDefinition.change(
                        "xmpp archive off",
                        "",
                        "stops archiving messages, and hides the archives from clients",
                        (commands, request) -> commands.turnOff()));
    }

    public static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.flag(
                "archive",
                tables -> !ClusterWideSetting.ARCHIVES_OFF.isSet(tables),
                "xmpp archive on",
                "xmpp archive off"));
    }

    private Status show(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        boolean enabled = settings.get(ClusterWideSetting.ARCHIVES_OFF) == null;
        return new Status(enabled, enabled);
    }

    private Confirmation turnOn() throws ConsoleException {
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.ARCHIVES_OFF, null));
        return Confirmation.of("messages are archived");
    }

    private Confirmation turnOff() throws ConsoleException {
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.ARCHIVES_OFF, true));
        return Confirmation.of(
                "messages are not archived; the existing archives are kept, but clients cannot read them");
    }
}
