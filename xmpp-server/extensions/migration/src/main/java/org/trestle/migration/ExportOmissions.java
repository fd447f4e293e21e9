package org.trestle.migration;

import java.util.Map;
import java.util.Set;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.feature.muc.store.RoomStore;

/**
 * Names the data that an export leaves out. It starts from the tables that have rows, so the table of a new capability is
 * named without a change here.
 */
final class ExportOmissions {
    /** The tables whose content is exported, or is derived from what is exported. */
    private static final Set<String> EXPORTED = Set.of(
            "users",
            "of-account.other-form",
            "of-account.standing",
            "of-account.rosters",
            "of-account.shared-contacts",
            "of-account.blocking",
            "of-account.offline",
            "of-account.archive-preferences",
            "of-account.avatar",
            "of-account.groups",
            "groups",
            "group-names",
            "rooms",
            "of-room.names",
            "of-room.ban-reasons",
            "of-room.vcard",
            "of-room.groups");

    /** Describes the tables whose names do not tell an operator what they hold. */
    private static final Map<String, String> DESCRIPTIONS = Map.ofEntries(
            Map.entry(".auth", "the cluster's keys"),
            Map.entry("of-account.uploads", "uploaded files"),
            Map.entry("of-account.offline-overflow", "which archived messages wait on disk as offline messages"),
            Map.entry("of-account.push", "push registrations"),
            Map.entry("of-account.fast-tokens", "FAST tokens"),
            Map.entry("of-account.last-seen", "times of the last login"),
            Map.entry("of-account.ldap-entry", "links to LDAP entries"),
            Map.entry("of-account.pubsub-members", "subscriptions to publish-subscribe services"),
            Map.entry("pubsub-nodes", "nodes of publish-subscribe services"),
            Map.entry("room-events", "the history that is sent on joining"),
            Map.entry("of-room.creator", "creators"),
            Map.entry("components.seen", "which components have been connected"),
            Map.entry("bridge-calls", "the rooms of pools"),
            Map.entry("bridge-placements", "the rooms of pools"),
            Map.entry("bridge-homes", "the rooms of pools"));

    private ExportOmissions() {}

    static void report(Tables tables, MigrationReport report) {
        for (String table : tables.names()) {
            boolean transientState =
                    tables.catalog().kindOf(table) == TableKind.LIVE_STATE && !DESCRIPTIONS.containsKey(table);
            if (EXPORTED.contains(table) || tables.size(table) == 0) {
                continue;
            }
            if (transientState) {
                report.leftOut("cluster", "the state of nodes and sessions");
            } else {
                report.leftOut(
                        table.startsWith(Accounts.DATA_TABLE_PREFIX)
                                ? "accounts"
                                : table.startsWith(RoomStore.TABLE_PREFIX) || table.startsWith("room-")
                                        ? "rooms"
                                        : "cluster",
                        DESCRIPTIONS.getOrDefault(table, table.replaceFirst("^(of-account|of-room)?\\.", "")));
            }
        }
    }
}
