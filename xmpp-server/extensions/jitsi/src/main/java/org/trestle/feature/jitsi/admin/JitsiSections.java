package org.trestle.feature.jitsi.admin;

import static org.trestle.admin.capability.SettingType.DOMAIN;
import static org.trestle.admin.capability.SettingType.FILE;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.TEXT;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.admin.capability.SettingsSection.Stage;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiInstallations;
import org.trestle.feature.jitsi.JitsiSwitch;
import org.trestle.feature.jitsi.filesharing.FileTokenKey;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.LocalDomains;

/** Declares the installations of Jitsi Meet in the settings file, with their tokens and file sharing. */
final class JitsiSections {

    private static final SettingType INSTALLATION = DOMAIN.naming("jitsi");

    private record Installed(JitsiInstallation installation, NodeContext node) {
        boolean has(String program) {
            return node.accounts().exists(program + "@" + installation.serviceAccountDomain())
                    && node.settings().domainNames().contains(installation.hiddenDomain());
        }

        boolean requiresPasswords() {
            return node.settings().anonymous(installation.guests());
        }

        boolean usesDockerNames() {
            return installation.equals(JitsiInstallation.of(installation.domain(), true));
        }
    }

    private JitsiSections() {}

    static List<SettingsSection<?>> all() {
        return List.of(installations(), tokens(), files());
    }

    private static <T> View<T> byDomain(NodeContext node, OutputFields.Getter<JitsiInstallation, T> part) {
        Map<String, T> found = new HashMap<>();
        JitsiInstallations.all(node.cluster().tables())
                .forEach(each -> found.computeIfAbsent(each.domain(), domain -> part.of(each)));
        return new View<>(found::keySet, found::get);
    }

    private static SettingsSection<?> installations() {
        SettingsSection<Installed> jitsi = SettingsSection.<Installed>named(
                        "jitsi", DOMAIN, node -> byDomain(node, each -> new Installed(each, node)))
                .inStage(Stage.DOMAINS)
                .storedIn(
                        JitsiInstallations.TABLE,
                        JitsiSwitch.TABLE,
                        LocalDomains.TABLE,
                        MucServiceDomains.TABLE,
                        ClusterWideSetting.TABLE,
                        "users")
                .field("docker", FLAG, Installed::usesDockerNames)
                .field("passwords", FLAG, Installed::requiresPasswords)
                .field("jibri", FLAG, each -> each.has("jibri"))
                .field("jigasi", FLAG, each -> each.has("jigasi"));
        for (JitsiSwitch option : JitsiSwitch.values()) {
            jitsi.field(
                    option.id(), FLAG, each -> option.isOn(each.node().cluster().tables(), each.installation()));
        }
        return jitsi.implies("domains", JitsiSections::domains)
                .implies(
                        "room-services",
                        entry -> List.of(planned(entry).rooms(), planned(entry).breweries()))
                .check(JitsiSections::checkChange)
                .put("xmpp jitsi enable <>")
                .change("xmpp jitsi jibri enable <>")
                .when("jibri", true)
                .change("xmpp jitsi jigasi enable <>")
                .when("jigasi", true)
                .change("xmpp jitsi configure <>")
                .remove("xmpp jitsi disable <>");
    }

    private static boolean isOn(Draft<?> entry, String field) {
        return Boolean.parseBoolean(entry.text(field));
    }

    private static JitsiInstallation planned(Draft<?> entry) {
        return JitsiInstallation.of(entry.name(), isOn(entry, "docker"));
    }

    private static List<String> domains(Draft<Installed> entry) {
        JitsiInstallation planned = planned(entry);
        List<String> domains = new ArrayList<>(List.of(planned.domain(), planned.serviceAccountDomain()));
        if (isOn(entry, "passwords")) {
            domains.add(planned.guests());
        }
        if (isOn(entry, "jibri") || isOn(entry, "jigasi")) {
            domains.add(planned.hiddenDomain());
        }
        return domains;
    }

    private static void checkChange(Draft<Installed> entry) throws ConsoleException {
        Installed stored = entry.stored();
        if (stored == null) {
            return;
        }
        if (stored.usesDockerNames() != isOn(entry, "docker")
                || (stored.requiresPasswords() && !isOn(entry, "passwords"))) {
            throw new ConsoleException(
                    "to change docker or to end passwords, first run \"xmpp jitsi disable " + entry.name() + "\"");
        }
        for (String program : List.of("jibri", "jigasi")) {
            if (stored.has(program) && !isOn(entry, program)) {
                throw new ConsoleException("to end " + program + ", first run \"xmpp user del " + program + "@"
                        + stored.installation().serviceAccountDomain() + "\"");
            }
        }
    }

    private static SettingsSection<?> tokens() {
        return SettingsSection.<TokenSettings>named(
                        "jitsi-tokens",
                        INSTALLATION,
                        node -> byDomain(
                                node, each -> TokenSettings.of(node.cluster().tables(), each.domain())))
                .inStage(Stage.DOMAINS)
                .storedIn("jitsi-tokens")
                .field("issuer", TEXT.required(), TokenSettings::issuer)
                .field(
                        "key",
                        keyFile(JitsiSections::tokenKey)
                                .comparedBy(JitsiSections::tokenKey)
                                .with(SettingType.Trait.CREDENTIAL),
                        TokenSettings::key,
                        (tokens, content) -> tokenKey(content).equals(tokens.key()))
                .field("guests", FLAG, TokenSettings::guests)
                .field("tenants", FLAG, TokenSettings::tenants)
                .field("other-issuers", TEXT.list(), TokenSettings::otherIssuers)
                .field(
                        "audiences",
                        TEXT.list(),
                        TokenSettings::audiences,
                        (tokens, names) -> tokens.accepting(tokens.otherIssuers(), List.of(names.split(",")))
                                .equals(tokens))
                .check(entry -> {
                    for (String content : entry.given("key")) {
                        parseTokenKey(content).requireUnambiguousOrInUse(entry.stored());
                    }
                })
                .put("xmpp jitsi tokens enable <> <issuer> <key>")
                .remove("xmpp jitsi tokens disable <>")
                .withAccess(access -> access.grant("guests", false).grant("other-issuers", null));
    }

    private static SettingsSection<?> files() {
        return SettingsSection.<FileTokenKey>named(
                        "jitsi-files",
                        INSTALLATION,
                        node -> byDomain(
                                node, each -> FileTokenKey.of(node.cluster().tables(), each.domain())))
                .storedIn(FileTokenKey.TABLE)
                .field(
                        "key",
                        keyFile(JitsiSections::fileKey).with(SettingType.Trait.CREDENTIAL),
                        FileTokenKey::encoded,
                        (key, content) -> fileKey(content).equals(key.encoded()))
                .field("issuer", TEXT, FileTokenKey::issuer)
                .field("key-id", TEXT, FileTokenKey::keyId)
                .put("xmpp jitsi files enable <> <key>")
                .remove("xmpp jitsi files disable <>");
    }

    /** Returns the type of a file that is checked, but passed to its command unchanged. */
    private static SettingType keyFile(SettingType.Parser check) {
        return FILE.required().parsedBy(content -> {
            check.parse(content);
            return content;
        });
    }

    private static String tokenKey(String content) throws ConsoleException {
        return parseTokenKey(content).text();
    }

    private static TokenCommands.Key parseTokenKey(String content) throws ConsoleException {
        return TokenCommands.key(SettingType.bytes(content), "the file");
    }

    private static String fileKey(String content) throws ConsoleException {
        FileTokenKey key = FileTokenKey.parse("", "", SettingType.bytes(content));
        if (key == null) {
            throw new ConsoleException("it is not an unencrypted RSA private key of 2048 to 4096 bits");
        }
        return key.encoded();
    }
}
