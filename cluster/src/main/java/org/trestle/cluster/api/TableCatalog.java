package org.trestle.cluster.api;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;
import static org.trestle.cluster.api.TableKind.LIVE_STATE;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Declares every replicated table as configuration or live state. {@link Cluster#tables()} refuses to write a table that
 * is missing here, so a new table cannot be used until its behavior in a backup has been decided.
 */
public final class TableCatalog {
    private static final Map<String, TableKind> KINDS = Map.ofEntries(
            // Tables that describe the cluster and its nodes.
            Map.entry("cluster", LIVE_STATE),
            Map.entry(".staged", LIVE_STATE),
            Map.entry(LatestStoreWritePosition.TABLE, LIVE_STATE),
            Map.entry("draining", LIVE_STATE),
            Map.entry(".public-names", LIVE_STATE),
            Map.entry("alarms-told", LIVE_STATE),
            Map.entry(".migrations", DURABLE_STATE),
            // The progress of a restore, and the accounts and rooms whose stored data a rollback has yet to restore.
            Map.entry(".restore", LIVE_STATE),
            Map.entry("of-account.restoring", LIVE_STATE),
            Map.entry("of-room.restoring", LIVE_STATE),
            // The schedule of backups is not backed up, because a restored cluster must not delete the backups of the
            // original one.
            Map.entry("backup-schedule", LIVE_STATE),
            Map.entry("settings", CONFIGURATION),
            Map.entry("store-limits", CONFIGURATION),
            // This table holds the connection settings of the external database in which records (bulk data) are
            // stored. It is not backed up: a backup contains the records themselves, and a restored cluster must not
            // write to the original cluster's database.
            Map.entry("store-database", LIVE_STATE),
            Map.entry("domains", CONFIGURATION),
            Map.entry("older-api", CONFIGURATION),

            // ACME certificates are DURABLE_STATE, so rolling back to a backup leaves them unchanged. The certificate
            // in the backup might have expired.
            Map.entry(".acme", DURABLE_STATE),
            Map.entry(".acme-challenges", LIVE_STATE),

            // Tables of operator accounts and call bridges.
            Map.entry("operators", CONFIGURATION),
            Map.entry("operators.ssh", CONFIGURATION),
            Map.entry(".page-sessions", LIVE_STATE),
            Map.entry("callbridges", CONFIGURATION),
            Map.entry("callbridge-grants", CONFIGURATION),

            // Tables of user accounts and their data.
            Map.entry(".auth", CONFIGURATION),
            Map.entry("users", CONFIGURATION),
            Map.entry(".deleted-names", DURABLE_STATE),
            Map.entry("of-account.other-form", CONFIGURATION),
            Map.entry("of-account.standing", CONFIGURATION),
            Map.entry("of-account.fast-tokens", LIVE_STATE),
            // Revocations are DURABLE_STATE, like the push registrations and upload slots that they apply to.
            Map.entry("of-account.revocations", DURABLE_STATE),
            Map.entry("ldap-sources", CONFIGURATION),
            Map.entry("of-account.ldap-entry", CONFIGURATION),
            Map.entry("of-account.ldap-profile", DURABLE_STATE),
            Map.entry("of-account.shared-contacts", CONFIGURATION),
            Map.entry("of-account.rosters", CONFIGURATION),
            Map.entry("of-account.blocking", CONFIGURATION),
            Map.entry("of-account.push", DURABLE_STATE),
            Map.entry("of-account.last-seen", DURABLE_STATE),
            Map.entry("of-account.offline", DURABLE_STATE),
            Map.entry("of-account.offline-taker", LIVE_STATE),
            Map.entry("of-account.archive-preferences", CONFIGURATION),
            Map.entry("archive-senders", LIVE_STATE),
            Map.entry("of-account.reserved-addresses", LIVE_STATE),

            // Publish-subscribe tables. The DURABLE_STATE tables among them are indexes; the data itself is stored
            // outside the replicated state, in the record store.
            Map.entry("pubsub-nodes", DURABLE_STATE),
            Map.entry("of-account.pubsub-members", DURABLE_STATE),
            Map.entry("of-account.avatar", DURABLE_STATE),
            Map.entry("of-account.pubsub-remote", LIVE_STATE),
            // Room tables. The declared kind applies only to the rows of persistent rooms; all rows of a temporary room
            // count as LIVE_STATE.
            Map.entry("room-services", CONFIGURATION),
            Map.entry("rooms", CONFIGURATION),
            Map.entry("of-room.names", CONFIGURATION),
            Map.entry("of-room.vcard", CONFIGURATION),
            Map.entry("of-room.creator", CONFIGURATION),
            Map.entry("room-events", DURABLE_STATE),
            Map.entry("room-occupants", LIVE_STATE),

            // Tables for federation with other XMPP servers.
            Map.entry("federation", CONFIGURATION),
            Map.entry("federation-links", LIVE_STATE),
            // Tables of spaces (persistent meeting rooms) and the calls in them.
            Map.entry("spaces", CONFIGURATION),
            Map.entry("space-addresses", CONFIGURATION),
            Map.entry("guest-policy", CONFIGURATION),
            Map.entry("join-page-images", CONFIGURATION),
            Map.entry("of-account.guest-admission", LIVE_STATE),
            Map.entry("of-account.newest-space", LIVE_STATE),
            Map.entry("space-hosts", LIVE_STATE),
            Map.entry("calls", LIVE_STATE),

            // Tables for the Jitsi Meet integration.
            Map.entry("jitsi", CONFIGURATION),
            Map.entry("jitsi-tokens", CONFIGURATION),
            Map.entry("of-room.begun", LIVE_STATE),
            Map.entry("of-room.av-moderation", LIVE_STATE),
            Map.entry("of-room.breakout", LIVE_STATE),
            Map.entry("of-room.files", LIVE_STATE),
            Map.entry("of-room.metadata", LIVE_STATE),
            Map.entry("of-room.polls", LIVE_STATE),
            Map.entry("of-room.speaker-stats", LIVE_STATE),

            // File transfer tables. The bucket setting is DURABLE_STATE, so that rolling back to a backup does not
            // disconnect the bucket that holds the uploaded files.
            Map.entry("upload-policy", CONFIGURATION),
            Map.entry("upload-bucket", DURABLE_STATE),
            Map.entry("of-account.uploads", DURABLE_STATE),
            Map.entry("socks-proxy", CONFIGURATION),
            // Edge proxy tables. The list of edges is DURABLE_STATE, so that rolling back to a backup does not restore
            // an edge that was removed because it was stolen.
            Map.entry("edges", DURABLE_STATE),
            Map.entry("edge-names", CONFIGURATION),
            // TURN tables. Revocations are DURABLE_STATE, so that rolling back to a backup does not make a revoked
            // credential valid again.
            Map.entry("turn-users", CONFIGURATION),
            Map.entry("turn-keys", CONFIGURATION),
            Map.entry(".turn-keys", CONFIGURATION),
            Map.entry("turn-settings", CONFIGURATION),
            Map.entry("turn-servers", CONFIGURATION),
            Map.entry(".turn-revoked", DURABLE_STATE),
            Map.entry(".turn-revocations", DURABLE_STATE),
            Map.entry(".turn-relays", LIVE_STATE));

    private TableCatalog() {}

    /** Returns the names of all declared tables, in order. */
    public static Set<String> names() {
        return new TreeSet<>(KINDS.keySet());
    }

    /** Returns the kind of a table, or null if this release does not know the table. */
    public static @Nullable TableKind kindOf(String table) {
        return KINDS.get(table);
    }

    /** Throws {@link IllegalStateException} if the change puts a row into an undeclared table. Deletions are allowed. */
    public static void requireDeclared(Change change) {
        for (Change.Op op : change.ops()) {
            if (!op.delete() && !KINDS.containsKey(op.table())) {
                throw new IllegalStateException("the replicated table \"" + op.table()
                        + "\" is not declared; add it to TableCatalog as configuration or live state");
            }
        }
    }
}
