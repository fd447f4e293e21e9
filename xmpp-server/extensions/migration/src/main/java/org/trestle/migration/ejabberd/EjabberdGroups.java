package org.trestle.migration.ejabberd;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedGroup;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Collects the groups of ejabberd's mod_shared_roster. There, the members of a group see the groups that it displays. Here,
 * they see each other or nobody, so only a group that displays itself gets a shared roster.
 */
final class EjabberdGroups {
    private record Key(String id, String host) {}

    private final Map<Key, ImportedGroup> groups = new LinkedHashMap<>();
    private final Map<Key, List<String>> members = new LinkedHashMap<>();

    void add(ImportSink sink, String id, String host, LuaOrErlangValue optionList) {
        LuaOrErlangValue options = optionList.asProperties();
        String label = options.get("label").textOr(options.get("name").textOr(""));
        String name = label.isEmpty() ? id : label;
        List<String> displayed = new ArrayList<>(EjabberdTerms.optionValues(options.get("displayed_groups")));
        boolean displaysItself = displayed.removeAll(List.of(id, id + "@" + host));
        if (!displayed.isEmpty()) {
            sink.skipped(
                    "the groups that " + name + " displays (" + String.join(", ", displayed) + ")",
                    "the members of a group see only each other");
        }
        if (options.get("online_users").flagOr(false)) {
            sink.skipped("@online@ in the group " + name, "a group has a fixed list of members");
        }
        boolean allUsers = options.get("all_users").flagOr(false);
        if (allUsers) {
            sink.skipped("@all@ in the group " + name, "the present accounts become members, but later ones do not");
        }
        String description = options.get("description").textOr("");
        boolean enabled = !options.get("disabled").flagOr(false) && !options.hasUnreadExcept(Set.of());
        sink.memory().retain(ImportMemory.OBJECT_BYTES, id, host, name, description);
        Key key = new Key(id, host);
        groups.put(
                key,
                new ImportedGroup(
                        name, description, displaysItself && enabled, membersOf(key), allUsers ? host : null));
    }

    void member(ImportSink sink, String id, String host, String jid) {
        if (!members.containsKey(new Key(id, host))) {
            sink.memory().retain(ImportMemory.OBJECT_BYTES, id, host);
        }
        sink.memory().retain(0, jid);
        membersOf(new Key(id, host)).add(jid);
    }

    private List<String> membersOf(Key key) {
        return members.computeIfAbsent(key, first -> new ArrayList<>());
    }

    void sendTo(ImportSink sink) throws ConsoleException {
        for (Key key : members.keySet()) {
            ImportedGroup group = groups.get(key);
            if (group == null) {
                sink.skipped("the members of the group " + key.id(), "the input has no such group");
            } else {
                sink.attempt(() -> "the group " + group.name(), () -> sink.group(group));
            }
        }
    }
}
