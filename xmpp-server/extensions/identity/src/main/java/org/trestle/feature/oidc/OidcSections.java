package org.trestle.feature.oidc;

import static org.trestle.admin.capability.SettingType.CERTIFICATES;
import static org.trestle.admin.capability.SettingType.SECRET;
import static org.trestle.admin.capability.SettingType.SERVED_DOMAIN;
import static org.trestle.admin.capability.SettingType.TEXT;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.base.address.IdnConverter;
import org.trestle.runtime.console.Usage;

/** Declares the OpenID provider in the settings file, with one field for each {@link OidcOption}. */
final class OidcSections {

    private OidcSections() {}

    static List<SettingsSection<?>> all() {
        SettingsSection<OidcSettings> oidc = SettingsSection.single(
                "oidc", node -> new OidcSettingsStore(node.cluster().tables()).get());
        for (OidcOption option : OidcOption.values()) {
            oidc.field(
                    Usage.fieldOf(option.flag()),
                    typeOf(option),
                    settings -> settings.values().get(option));
        }
        return List.of(oidc.storedIn(OidcSettingsStore.TABLE)
                .check(OidcSections::check)
                .put("xmpp oidc set")
                .remove("xmpp oidc del")
                .withAccess(access -> access.grant("admin-role", null).grant("audit-role", null)));
    }

    private static SettingType typeOf(OidcOption option) {
        return switch (option) {
            case ISSUER ->
                SettingType.of("URL", text -> IdnConverter.url(text.strip())).required();
            case CLIENT_ID -> TEXT.required();
            case SECRET_FILE -> SECRET.required();
            case CA_FILE -> CERTIFICATES.orNone();
            case DOMAIN -> SERVED_DOMAIN;
            default -> TEXT.orNone();
        };
    }

    private static void check(Draft<OidcSettings> provider) {
        Map<OidcOption, String> values = new EnumMap<>(OidcOption.class);
        for (OidcOption option : OidcOption.values()) {
            values.put(option, provider.text(Usage.fieldOf(option.flag())));
        }
        values.values().removeIf(String::isEmpty);
        values.putIfAbsent(OidcOption.DOMAIN, provider.text("domain", "", "domain"));
        OidcSettings.requireValid(values);
    }
}
