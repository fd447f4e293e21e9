package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;
import org.trestle.operations.settings.CommandTemplate;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.Usage;

/** Every command that changes something, each of its options, and every configuration table is in the settings file or excluded here. */
final class SettingsCoverageTest {
    private static final String ACTIONS = """
            backup restore, backup rollback, backup schedule run, backup snapshot, bridge init, call end, call history erase, call history export,
            call lock, call unlock, call webhook test, connector init, dns flush, edge drain, edge undrain, node drain, node undrain,
            node restart, node restart-slot release, node restart-slot take, pki acme renew,
            probe report, probe ticket, settings apply, settings diff, site drain, site undrain, space show, support bundle, turn credentials issue,
            turn credentials retire, turn credentials revoke, turn drain, turn restart, xmpp alarms test, xmpp clock confirm, xmpp clock repair,
            xmpp callbridge drain, xmpp callbridge retire-standby, xmpp callbridge switch, xmpp callbridge undrain,
            xmpp component convert, xmpp drain, xmpp export, xmpp ldap test, xmpp oidc sync, xmpp oidc test, xmpp restart, xmpp room send,
            xmpp room show, xmpp spam show, xmpp store rebuild, xmpp store verify, xmpp trace, xmpp upload list, xmpp upload s3 remove,
            call webhook set --new-secret, space set --new-link, xmpp group set --name, xmpp ldap sync --adopt, xmpp ldap sync --delete-data,
            xmpp ldap sync --keep-data, xmpp ldap sync --suspend-missing, xmpp room affiliate --reason, xmpp room set --persistent,
            xmpp user passwd --keep-sessions,
            """;

    /** These belong to particular machines, and mostly need a token that works once. */
    private static final String MEMBERSHIP = """
            edge add, edge remove, site forget, site rejoin, site resume, site takeover, xmpp cluster ca rotate, xmpp cluster disable,
            xmpp cluster enable, xmpp cluster form, xmpp cluster initialize, xmpp cluster invite, xmpp cluster join, xmpp cluster keep-history,
            xmpp cluster forget-address, xmpp cluster relocate, xmpp cluster remove, xmpp cluster secrets replace, xmpp cluster trust, xmpp reset,
            xmpp cluster fence, xmpp cluster unfence,
            """;

    private static final String SETTINGS_OF_ONE_NODE = """
            dns add forwardzone, dns add rr, dns del forwardzone, dns del rr, pki csr, pki selfsigned, pki unlock, syslog disable, syslog enable,
            syslog server add, syslog server del, turn certs, turn delete public-ip, turn disable, turn enable, turn high_capacity_mode, turn listen,
            turn name, turn public-ip, turn tls, xmpp certs, xmpp disable, xmpp enable, xmpp listen,
            """;

    private static final String USERS_DATA = """
            xmpp import, xmpp invite add, xmpp invite revoke, xmpp oidc revoke, xmpp oidc unlink, xmpp pubsub del, xmpp room destroy, xmpp spam del,
            xmpp store erase, xmpp upload del, xmpp user del, xmpp user disable, xmpp user disconnect, xmpp user enable, xmpp user end-access,
            xmpp user import, xmpp user import-contacts, xmpp user import-passwords, xmpp user reset, xmpp user revoke,
            """;

    private static final String OTHER_SPELLINGS = """
            space set --uri, turn credentials, turn short_term_credentials, xmpp callbridge add, xmpp room create --owner, xmpp room defaults reset
            """;

    /** The first has generated keys. The others have no commands, and are written only through {@code /api/v1}. */
    private static final Set<String> EXCLUDED_TABLES = Set.of(".auth", "older-api", "turn-servers");

    private final List<SettingsSection<?>> sections = Capability.settingsOf(Capabilities.declarations());
    private final CommandDispatcher commands = Capabilities.commands();

    @Test
    void everyCommandAndOptionIsCoveredOrExcluded() {
        List<CommandTemplate> templates = sections.stream()
                .flatMap(section -> CommandTemplate.of(section, commands).stream())
                .toList();
        Set<String> open = new TreeSet<>();
        commands.commands().stream()
                .filter(command -> command.permission() == ConsoleCommand.Permission.CHANGE)
                .forEach(command -> open.add(command.words()));
        for (CommandTemplate template : templates) {
            template.command()
                    .usage()
                    .options()
                    .forEach(option -> open.add(template.command().words() + " " + option.name()));
        }
        for (CommandTemplate template : templates) {
            String words = template.command().words();
            List<String> passed = Stream.concat(
                            template.sources().keySet().stream(), template.constants().keySet().stream())
                    .map(Usage.Parameter::name)
                    .toList();
            assertFalse(passed.contains(DataLossGuard.FORCE), words);
            open.removeAll(List.of(words, words + " " + DataLossGuard.FORCE));
            passed.forEach(option -> open.remove(words + " " + option));
        }
        List<String> excluded = List.of((ACTIONS + MEMBERSHIP + SETTINGS_OF_ONE_NODE + USERS_DATA + OTHER_SPELLINGS)
                .strip()
                .split(",\\s+"));
        assertEquals(
                List.of(),
                open.stream().filter(each -> !excluded.contains(each)).toList(),
                "declare these with Capability.Builder.settings, or exclude them here");
        assertEquals(
                List.of(),
                excluded.stream().filter(each -> !open.contains(each)).toList(),
                "these are covered, or do not exist");
    }

    @Test
    void everyConfigurationTableIsCoveredOrExcluded() {
        TableCatalog catalog = Capability.catalogOf(Capabilities.declarations());
        Set<String> open = catalog.names();
        open.removeIf(
                table -> catalog.kindOf(table) != TableKind.CONFIGURATION || table.matches("of-(account|room)\\..*"));
        for (SettingsSection<?> section : sections) {
            assertTrue(catalog.names().containsAll(section.tables()), section.name());
            section.tables().forEach(open::remove);
        }
        assertEquals(EXCLUDED_TABLES, open);
    }

    @Test
    void everyFieldHasACommandAndNamesOnlyEarlierSections() {
        Set<String> earlier = new HashSet<>();
        for (SettingsSection<?> section : sections) {
            Set<String> written = new HashSet<>();
            for (CommandTemplate template : CommandTemplate.of(section, commands)) {
                written.addAll(template.fields());
                template.sources()
                        .values()
                        .forEach(source -> assertTrue(
                                source.isEmpty()
                                        || written.contains(source)
                                        || section.fallbacks().containsKey(source),
                                source));
            }
            assertEquals(section.fields().keySet(), written);
            section.fields()
                    .values()
                    .forEach(field -> assertTrue(
                            field.type().target() == null
                                    || earlier.contains(field.type().target()),
                            field.name()));
            assertTrue(earlier.add(section.name()), section.name());
        }
    }
}
