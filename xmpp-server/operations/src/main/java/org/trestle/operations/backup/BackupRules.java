package org.trestle.operations.backup;

import com.google.common.collect.MoreCollectors;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.BackupRule;
import org.trestle.admin.capability.Capability;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;

/** The {@link BackupRule}s of a node's capabilities. A node without rooms or uploads has no rule for them, and no such rows. */
public final class BackupRules {
    private final BackupRule.@Nullable Rooms rooms;
    private final BackupRule.@Nullable Uploads uploads;
    private final Map<String, BackupRule.Order> orders;
    private final Map<String, BackupRule.Access> access;

    public BackupRules(List<Capability<?>> capabilities) {
        List<BackupRule> rules = Capability.backupRulesOf(capabilities);
        rooms = select(rules, BackupRule.Rooms.class)
                .collect(MoreCollectors.toOptional())
                .orElse(null);
        uploads = select(rules, BackupRule.Uploads.class)
                .collect(MoreCollectors.toOptional())
                .orElse(null);
        orders = select(rules, BackupRule.Order.class)
                .collect(Collectors.toUnmodifiableMap(BackupRule.Order::table, rule -> rule));
        access = select(rules, BackupRule.Access.class)
                .collect(Collectors.toUnmodifiableMap(BackupRule.Access::table, rule -> rule));
    }

    private static <T> Stream<T> select(List<BackupRule> rules, Class<T> type) {
        return rules.stream().filter(type::isInstance).map(type::cast);
    }

    boolean isRoomTable(String table) {
        return rooms != null && rooms.includes(table);
    }

    boolean isSameRoom(Row one, Row other) {
        return rooms == null || rooms.isSameRoom(one, other);
    }

    BackupRule.@Nullable RoomComparison newRoomComparison() {
        return rooms == null ? null : rooms.newComparison();
    }

    Iterator<Row> rowsToSave(TablesSnapshot tables, String table) {
        if (rooms != null && rooms.includes(table)) {
            return rooms.rowsToSave(tables, table);
        }
        return PoolBackup.isAddressTable(table) ? PoolBackup.rowsToSave(tables, table) : tables.rows(table);
    }

    BackupRule.@Nullable Uploads uploads() {
        return uploads;
    }

    /** Returns the rules of the tables whose versions a backup saves, by table. */
    Map<String, BackupRule.Order> orders() {
        return orders;
    }

    BackupRule.@Nullable Access accessOf(String table) {
        return access.get(table);
    }
}
