package org.trestle.feature.muc.admin;

import java.util.List;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.store.RoomCreationSettings;
import org.trestle.feature.muc.store.RoomCreationSettings.Creators;
import org.trestle.feature.muc.store.RoomCreationSettings.Defaults;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** The {@code xmpp room} commands that set who may create rooms, and how new rooms are configured. */
public final class RoomCreationCommands {
    private static final OutputFields<Defaults> DEFAULTS =
            OutputFields.of(fields -> fields.with("Persistent", "persistent", OutputSchema.FLAG, Defaults::persistent)
                    .with("Public", "public", OutputSchema.FLAG, Defaults::listed)
                    .with("Members only", "membersOnly", OutputSchema.FLAG, Defaults::membersOnly)
                    .with("Moderated", "moderated", OutputSchema.FLAG, Defaults::moderated)
                    .with("Non-anonymous", "nonAnonymous", OutputSchema.FLAG, Defaults::nonAnonymous)
                    .with("Archive", "archive", OutputSchema.FLAG, Defaults::archived)
                    .with("History messages", "history", OutputSchema.NUMBER, Defaults::historyLength));

    private static final OutputFields<Creators> CREATORS =
            OutputFields.of(fields -> fields.with("allowed", OutputSchema.TEXT, Creators::word)
                    .withText(creators -> creators.word() + ": " + effect(creators) + "\n"));

    private final Cluster cluster;

    public RoomCreationCommands(Cluster cluster) {
        this.cluster = cluster;
    }

    public static List<CommandDefinition<RoomCreationCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp room defaults",
                        "",
                        "shows the configuration that new rooms start with",
                        DEFAULTS,
                        RoomCreationCommands::defaults),
                CommandDefinition.transaction(
                        "xmpp room defaults set",
                        "[--persistent SWITCH] [--public SWITCH] [--members-only SWITCH] [--moderated SWITCH] "
                                + "[--non-anonymous SWITCH] [--archive SWITCH] [--history COUNT]",
                        "changes the configuration that new rooms start with; a switch is on or off",
                        RoomCreationCommands::setDefaults),
                CommandDefinition.changing(
                        ChangeScope.tables(ClusterWideSetting.TABLE),
                        CommandDefinition.change(
                                "xmpp room defaults reset",
                                "",
                                "restores the built-in configuration of new rooms",
                                RoomCreationCommands::resetDefaults)),
                CommandDefinition.readOnly(
                        "xmpp room creators",
                        "",
                        "shows who may create rooms",
                        CREATORS,
                        RoomCreationCommands::creators),
                CommandDefinition.change(
                        "xmpp room creators allow",
                        "<who>",
                        "sets who may create rooms: everyone (the default), accounts (no guests or anonymous users) or admins",
                        RoomCreationCommands::allow));
    }

    private Defaults defaults(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return RoomCreationSettings.defaults(cluster.tables());
    }

    private Confirmation setDefaults(ConsoleRequest request) throws ConsoleException {
        if (request.options().keySet().stream().allMatch("--json"::equals)) {
            throw new ConsoleException("name at least one setting, such as --persistent on");
        }
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        Defaults old = RoomCreationSettings.defaults(cluster.tables());
        String history = request.option("--history");
        Defaults changed = new Defaults(
                isOn(request, "--persistent", old.persistent()),
                isOn(request, "--public", old.listed()),
                isOn(request, "--members-only", old.membersOnly()),
                isOn(request, "--moderated", old.moderated()),
                isOn(request, "--non-anonymous", old.nonAnonymous()),
                isOn(request, "--archive", old.archived()),
                history == null
                        ? old.historyLength()
                        : PageOptions.number("--history", history, 0, RoomConfig.MAX_HISTORY_MESSAGES));
        Await.appliedEverywhere(cluster, RoomCreationSettings.DEFAULTS.set(cluster.tables(), changed));
        return Confirmation.of("new rooms start with these settings; existing rooms are unchanged");
    }

    private static boolean isOn(ConsoleRequest request, String option, boolean fallback) throws ConsoleException {
        return request.has(option) ? request.isOn(option) : fallback;
    }

    private Confirmation resetDefaults(ConsoleRequest request) throws ConsoleException {
        Await.appliedEverywhere(cluster, RoomCreationSettings.DEFAULTS.set(cluster.tables(), null));
        return Confirmation.of("new rooms start with the built-in settings; existing rooms are unchanged");
    }

    private Creators creators(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return RoomCreationSettings.creators(cluster.tables());
    }

    private Confirmation allow(ConsoleRequest request) throws ConsoleException {
        Creators creators = Creators.of(request.argument(0));
        if (creators == null) {
            throw new ConsoleException(
                    "\"" + request.argument(0) + "\" is not one of everyone, accounts and admins; nothing was changed");
        }
        Await.appliedEverywhere(
                cluster,
                RoomCreationSettings.CREATORS.set(cluster.tables(), creators == Creators.EVERYONE ? null : creators));
        return Confirmation.of(effect(creators));
    }

    private static String effect(Creators creators) {
        return switch (creators) {
            case EVERYONE -> "all users of this server may create rooms";
            case ACCOUNTS -> "only permanent accounts may create rooms";
            case ADMINS -> "only administrators may create rooms";
        };
    }
}
