package org.trestle.operations.settings;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * Finds the value of {@code changed} in the JSON result of a command, by comparing its {@link ChangeScope} before and
 * after it. Somebody else's concurrent change of that state counts too. Thread-safe.
 */
final class ChangeDetectors {

    private final NodeContext node;
    private final List<Capability<?>> capabilities;

    /** Is filled at the first use of each command, because loading the sections would delay the start of the node. */
    private final Map<String, Set<String>> tablesByCommand = new ConcurrentHashMap<>();

    ChangeDetectors(NodeContext node, List<Capability<?>> capabilities) {
        this.node = node;
        this.capabilities = capabilities;
    }

    ConsoleCommand.ChangeDetector of(ConsoleCommand<?> command) {
        return () -> start(command);
    }

    private BooleanSupplier start(ConsoleCommand<?> command) {
        return switch (command.scope()) {
            case ChangeScope.Rows rows -> watchTables(rows.tables());
            case ChangeScope.Value value -> watch(value.current());
            case ChangeScope.Fixed.SETTINGS_SECTIONS -> {
                Set<String> tables = tablesByCommand.computeIfAbsent(command.words(), this::tablesOf);
                yield tables.isEmpty() ? () -> true : watchTables(tables);
            }
            case ChangeScope.Fixed.LOCAL_SETTINGS -> watch(node.localSettings()::current);
            case ChangeScope.Fixed.NOTHING -> () -> false;
            case ChangeScope.Fixed.ACTION -> () -> true;
        };
    }

    private static BooleanSupplier watch(Supplier<?> value) {
        Object before = value.get();
        return () -> !Objects.equals(before, value.get());
    }

    private BooleanSupplier watchTables(Set<String> tables) {
        TablesSnapshot before = node.cluster().tables().image();
        return () -> tables.stream()
                .anyMatch(table -> differs(before, node.cluster().tables().image(), table));
    }

    /** Returns the tables of the sections that use a command. Only the rules that begin with its words are resolved. */
    private Set<String> tablesOf(String words) {
        Set<String> tables = new HashSet<>();
        CommandDispatcher commands = new CommandDispatcher(node.hooks().commands());
        for (SettingsSection<?> section : Capability.settingsOf(capabilities)) {
            for (SettingsSection.Rule rule : section.rules()) {
                if (rule.template().startsWith(words)
                        && CommandTemplate.of(section, rule, commands)
                                .command()
                                .words()
                                .equals(words)) {
                    tables.addAll(section.tables());
                }
            }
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
