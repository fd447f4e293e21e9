package org.trestle.xmpp.policy;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;

/**
 * Stores the addresses that the operator has opened to guests, or to the anonymous users of a domain. Each is a row of the
 * settings. Stateless and thread-safe.
 */
public record OpenedAddressStore(Tables tables) {
    /** Names all guests. Anonymous users are named by their domain. */
    public static final String GUESTS = "guests";

    /** Stands for every address of this server, and for relay credentials. */
    public static final String ALL = "all";

    /** Stands for the credentials of the TURN relays. */
    public static final String RELAYS = "relays";

    private static final String PREFIX = "reach/";

    /**
     * @param users {@link #GUESTS}, or the domain of anonymous users
     * @param address a domain, a bare JID, {@link #RELAYS} or {@link #ALL}
     */
    public record Entry(String users, String address) {
        public ClusterWideSetting<Boolean> setting() {
            return ClusterWideSetting.flag(PREFIX + users + "/" + address);
        }
    }

    public boolean isOpen(String users, String address) {
        return new Entry(users, address).setting().isSet(tables);
    }

    public List<Entry> list() {
        return tables.rows(ClusterWideSetting.TABLE, PREFIX).stream()
                .map(OpenedAddressStore::entryOf)
                .toList();
    }

    private static Entry entryOf(Row row) {
        String[] parts = row.key().split("/", 3);
        return new Entry(parts[1], parts[2]);
    }

    /** Runs the listener on the apply thread whenever an address is closed. It must not block. */
    public ListenerRegistration onClosed(Runnable listener) {
        return tables.watch(ClusterWideSetting.TABLE, (before, after) -> {
            if (after == null && before != null && before.key().startsWith(PREFIX)) {
                listener.run();
            }
        });
    }

    /** Closes the addresses of deleted accounts and components, so that they are not open for the next holder of the name. */
    public CompletionStage<Void> closeDeleted(Predicate<String> deleted) {
        return OptimisticUpdate.commit(
                        tables::commit,
                        () -> planClosing(deleted),
                        () -> new ClusterUnavailableException("the opened addresses keep changing; try again"))
                .thenAccept(done -> {});
    }

    private OptimisticUpdate.Plan<Boolean> planClosing(Predicate<String> deleted) {
        Change.Builder change = Change.of();
        List<Row> rows = tables.rows(ClusterWideSetting.TABLE, PREFIX).stream()
                .filter(row -> deleted.test(entryOf(row).address()))
                .toList();
        rows.forEach(row -> change.delete(row.table(), row.key(), row.version()));
        return new OptimisticUpdate.Plan<>(rows.isEmpty() ? null : change.build(), true);
    }

    /** Adds to a change the deletion of everything that is open to the anonymous users of a domain. */
    public Change.Builder closeAll(Change.Builder change, String domain) {
        list().stream()
                .filter(entry -> entry.users().equals(domain))
                .forEach(entry -> entry.setting().put(change, null));
        return change;
    }
}
