package org.trestle.feature.turn;

import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.SECRET;
import static org.trestle.admin.capability.SettingType.duration;

import java.util.List;
import java.util.Objects;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingAccess;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/** Declares the settings that all relays share in the settings file. */
final class TurnSections {

    private TurnSections() {}

    static List<SettingsSection<?>> all() {
        return List.of(
                SettingsSection.single("turn", TurnSections::relay)
                        .storedIn("turn-settings", "turn-keys", ".turn-keys")
                        .field(
                                "realm",
                                SettingType.of("text", TurnCredentialCommands::checkedRealm),
                                TurnAdminOperations::realm)
                        .field(
                                "short-term-credentials",
                                FLAG,
                                turn -> turn.shared().credentials().timeLimited())
                        .field(
                                "lifetime",
                                duration(TurnCredentialCommands.MIN_LIFETIME, TurnCredentialCommands.MAX_LIFETIME),
                                turn -> turn.shared().lifetime())
                        // An export has no reference to the key, because a cluster generates its own.
                        .field(
                                "secret",
                                SECRET.parsedBy(TurnCredentialCommands::checkedKey),
                                turn -> null,
                                (turn, secret) -> turn.shared().inUse(secret) != null)
                        .change("turn realm <realm>")
                        .change("turn credentials lifetime <lifetime>")
                        .change("turn credentials rotate")
                        .toggle(
                                "short-term-credentials",
                                "turn short_term_credentials_mode enable",
                                "turn short_term_credentials_mode disable")
                        .withAccess(access -> access.version(
                                "secret",
                                turn -> turn.shared().credentials().keys().stream()
                                        .findFirst()
                                        .filter(TurnRestSharedSecret::valid)
                                        .map(TurnRestSharedSecret::secret)
                                        .orElse("retired"))),
                SettingsSection.<StaticUser>named(
                                "turn-users",
                                SettingType.of(
                                        "name",
                                        name -> TurnCredentialCommands.user(name, "any")
                                                .name()),
                                node -> View.of(
                                        relay(node)
                                                .shared()
                                                .credentials()
                                                .users()
                                                .values(),
                                        StaticUser::name))
                        .storedIn("turn-users")
                        .field(
                                "password",
                                SECRET.parsedBy(password -> TurnCredentialCommands.user("any", password)
                                                .password())
                                        .required(),
                                StaticUser::password)
                        .put("turn credentials add <>")
                        .remove("turn credentials del <>")
                        .withAccess(SettingAccess::logins));
    }

    private static TurnAdminOperations relay(NodeContext node) {
        return Objects.requireNonNull(node.hooks().parts().find(TurnAdminOperations.class));
    }
}
