package org.trestle.feature.register;

import java.util.List;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp registration} commands, which enable in-band registration (XEP-0077). */
final class RegistrationCommands {
    private static final OutputFields<Boolean> REGISTRATION =
            OutputFields.of(fields -> fields.with("Registration", "registration", OutputSchema.FLAG, open -> open));

    private final Cluster cluster;

    RegistrationCommands(Cluster cluster) {
        this.cluster = cluster;
    }

    static List<CommandDefinition<RegistrationCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp registration",
                        "",
                        "shows whether in-band registration is enabled",
                        REGISTRATION,
                        RegistrationCommands::show),
                CommandDefinition.change(
                        "xmpp registration enable",
                        "",
                        "allows anyone to register an account from an XMPP client (XEP-0077)",
                        (commands, request) -> commands.registration(true)),
                CommandDefinition.change(
                        "xmpp registration disable",
                        "",
                        "disables in-band registration",
                        (commands, request) -> commands.registration(false)));
    }

    static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.flag(
                        "registration",
                        RegisterFeature.ENABLED::isSet,
                        "xmpp registration enable",
                        "xmpp registration disable")
                .withAccess(access -> access.grant("registration", false)));
    }

    private boolean show(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return RegisterFeature.ENABLED.get(cluster.tables()) != null;
    }

    private Confirmation registration(boolean open) throws ConsoleException {
        Await.appliedEverywhere(cluster, RegisterFeature.ENABLED.set(cluster.tables(), open ? true : null));
        return Confirmation.of(
                open
                        ? "registration is enabled: anyone can create an account"
                        : "registration is disabled: only administrators, authorized call bridges and the "
                                + "console can create accounts");
    }
}
