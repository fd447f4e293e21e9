package org.trestle.migration.ejabberd;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.trestle.migration.source.LuaOrErlangValue;

/**
 * Names the fields of Mnesia records. ejabberd has inserted fields between versions, so their positions come from the
 * header of the dump, which lists the attributes of each table.
 */
final class MnesiaLayouts {
    /** The layouts of ejabberd 21.01, for a dump whose header does not describe a table. */
    private static final Map<String, String> DEFAULTS = Map.ofEntries(
            Map.entry("passwd", "us password"),
            Map.entry("muc_room", "name_host opts"),
            Map.entry("roster", "usj us jid name subscription ask groups askmessage xs"),
            Map.entry("vcard", "us vcard"),
            Map.entry("private_storage", "usns xml"),
            Map.entry("privacy", "us default lists"),
            Map.entry("offline_msg", "us timestamp expire from to packet"),
            Map.entry("archive_prefs", "us default always never"),
            Map.entry("archive_msg", "us id timestamp peer bare_peer packet nick type"),
            Map.entry("pubsub_node", "nodeid id parents type owners options"),
            Map.entry("pubsub_state", "stateid nodeidx items affiliation subscriptions"),
            Map.entry("pubsub_item", "itemid nodeidx creation modification payload"),
            Map.entry("sr_group", "group_host opts"),
            Map.entry("sr_user", "us group_host"));

    private final Map<String, List<String>> layouts = new HashMap<>();

    MnesiaLayouts() {
        DEFAULTS.forEach((table, fields) -> layouts.put(table, List.of(fields.split(" "))));
    }

    /** Reads the term {@code {tables, [{Table, [{attributes, Names}, ...]}, ...]}}. */
    void readHeader(LuaOrErlangValue header) {
        header.get(1).asProperties().entries().forEach((table, properties) -> {
            List<String> names =
                    EjabberdTerms.optionValues(properties.asProperties().get("attributes"));
            if (!names.isEmpty()) {
                layouts.replace(table, names);
            }
        });
    }

    /** Returns whether the table is one that an import reads. */
    boolean isImported(String table) {
        return layouts.containsKey(table);
    }

    LuaOrErlangValue withFieldNames(String table, LuaOrErlangValue record) {
        return record.asRecord(Objects.requireNonNull(layouts.get(table)));
    }
}
