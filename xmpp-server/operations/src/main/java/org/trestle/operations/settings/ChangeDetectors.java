package org.trestle.operations.settings;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.settings.LocalNodeSettings;

/**
 * Finds the value of {@code changed} in the JSON result of a command, by comparing the node's local settings or the
 * command's tables before and after it. Somebody else's concurrent change of those counts too. A command whose tables are
 * unknown always reports a change. Thread-safe.
 */
final class ChangeDetectors {
    /** The commands that write at most the local settings. */
    private static final Set<String> WITHOUT_TABLES =
            Set.of(("call webhook test,dns add forwardzone,dns add rr,dns del forwardzone,dns del rr,settings diff,"
                            + "space show,syslog disable,syslog enable,syslog server add,syslog server del,turn certs,turn credentials issue,"
                            + "turn delete public-ip,turn disable,turn enable,turn high_capacity_mode,turn listen,turn name,turn public-ip,turn tls,"
                            + "xmpp alarms test,xmpp certs,xmpp disable,xmpp enable,xmpp listen,xmpp room show,xmpp spam show,xmpp trace,xmpp upload list")
                    .split(","));

    /** The tables of the repeatable commands that no section of the settings file uses. */
    private static final Map<String, Set<String>> OTHER_TABLES = Map.of(
            "turn credentials",
            Set.of("turn-users", "turn-settings"),
            "turn short_term_credentials",
            Set.of("turn-keys", ".turn-keys", "turn-settings"),
            "xmpp component convert",
            Set.of("components"),
            "xmpp room defaults reset",
            Set.of("settings"),
            "xmpp user disable",
            Set.of("of-account.standing"),
            "xmpp user enable",
            Set.of("of-account.standing"),
            "xmpp user import",
            Set.of("users"),
            "xmpp user import-passwords",
            Set.of("users"),
            "xmpp user import-contacts",
            Set.of("of-account.rosters"));

    private final NodeContext node;
    private final List<Capability> capabilities;

    /** Is computed at the first use, because loading the sections would delay the start of the node. */
    private volatile @Nullable Map<String, Set<String>> tablesByCommand;

    ChangeDetectors(NodeContext node, List<Capability> capabilities) {
        this.node = node;
        this.capabilities = capabilities;
    }

    ConsoleCommand.ChangeDetector of(String command) {
        return () -> {
            Set<String> tables = tablesByCommand().get(command);
            if (tables == null) {
                return () -> true;
            }
            LocalNodeSettings local = node.localSettings().current();
            if (tables.isEmpty()) {
                return () -> !local.equals(node.localSettings().current());
            }
            TablesSnapshot before = node.cluster().tables().image();
            return () -> tables.stream()
                    .anyMatch(table -> differs(before, node.cluster().tables().image(), table));
        };
    }

    private Map<String, Set<String>> tablesByCommand() {
        Map<String, Set<String>> tables = tablesByCommand;
        if (tables == null) {
            tables = new HashMap<>();
            CommandDispatcher commands = new CommandDispatcher(node.hooks().commands());
            for (SettingsSection<?> section : Capability.settingsOf(capabilities)) {
                for (CommandTemplate template : CommandTemplate.of(section, commands)) {
                    tables.computeIfAbsent(template.command().words(), first -> new HashSet<>())
                            .addAll(section.tables());
                }
            }
            tables.remove("xmpp ldap sync"); // It also writes rosters and vCards.
            tables.putAll(OTHER_TABLES);
            for (String command : WITHOUT_TABLES) {
                tables.put(command, Set.of());
            }
            tablesByCommand = tables;
        }
        return tables;
    }

    private static boolean differs(TablesSnapshot before, TablesSnapshot after, String table) {
        if (before.size(table) != after.size(table)) {
            return true;
        }
        Iterator<Row> present = after.rows(table);
        for (Iterator<Row> former = before.rows(table); former.hasNext(); ) {
            Row one = former.next();
            Row other = present.next();
            if (!one.key().equals(other.key()) || !Arrays.equals(one.value(), other.value())) {
                return true;
            }
        }
        return false;
    }
}
