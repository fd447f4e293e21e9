package org.trestle.feature.ldap;

import static org.trestle.admin.capability.SettingType.CERTIFICATES;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.SECRET;
import static org.trestle.admin.capability.SettingType.SERVED_DOMAIN;
import static org.trestle.admin.capability.SettingType.TEXT;
import static org.trestle.admin.capability.SettingType.choice;

import java.net.URL;
import java.util.List;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.ldap.LdapOption;
import org.trestle.auth.ldap.LdapSettings;
import org.trestle.auth.ldap.LdapSettingsStore;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.ConsoleException;

/** Declares the LDAP directories in the settings file, with one field for each {@link LdapOption}. */
final class LdapSections {

    private LdapSections() {}

    static List<SettingsSection<?>> all() {
        SettingsSection<LdapSettings> ldap = SettingsSection.named(
                "ldap",
                SERVED_DOMAIN,
                node -> View.of(new LdapSettingsStore(node.cluster().tables()).list(), LdapSettings::domain));
        for (LdapOption option : LdapOption.values()) {
            ldap.field(Usage.fieldOf(option.flag()), typeOf(option), settings -> settings.get(option));
        }
        return List.of(ldap.storedIn(ExternalAccountStore.SOURCES)
                .check(directory -> {
                    if (directory.text("bind-dn").isEmpty()
                            ? directory.gives("password")
                            : directory.text("password").isEmpty()) {
                        throw new ConsoleException("give both bind-dn and password, or neither");
                    }
                })
                .put("xmpp ldap set <>")
                .remove("xmpp ldap del <>"));
    }

    private static SettingType typeOf(LdapOption option) {
        return switch (option) {
            case URL, BASE -> TEXT.required();
            case TYPE -> choice("openldap", "ad").orNone();
            case PASSWORD -> SECRET.unsetBy("");
            case CA -> CERTIFICATES.orNone();
            case TLS, VCARDS -> FLAG.comparedBy(FLAG.parser()).orNone();
            default -> TEXT.orNone();
        };
    }
}
