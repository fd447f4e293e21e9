package org.trestle.operations.store;

import java.util.ArrayList;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreHealth;
import org.trestle.store.replica.StoreLimits;

/**
 * Raises alarms when this node's replica of the store has failed, lacks records that no reachable member can supply,
 * differs from another member, or is running out of space.
 */
public final class StoreAlarms implements AlarmTracker.Source {
    public static final String STORE_FAILED = "storeFailed";
    public static final String STORE_INCOMPLETE = "storeIncomplete";
    public static final String STORE_DIVERGED = "storeDiverged";
    public static final String STORE_FULL = "storeFull";

    /**
     * The fraction of the store's total size limit at which an alarm is raised, so that the operator is warned before
     * writes are refused.
     */
    private static final double WARNING_SHARE = 0.9;

    private final String node;
    private final ReplicatedStore store;

    /** @param node the name of this node */
    public StoreAlarms(String node, ReplicatedStore store) {
        this.node = node;
        this.store = store;
    }

    @Override
    public List<Alarm> now() {
        return store.head() == null && store.admits()
                ? List.of()
                : of(node, store.health(), store.limits(), store.isStalled());
    }

    /**
     * Returns the alarms for a store in the given state of health.
     *
     * @param stalled whether this node's replica lacks records that no reachable node can supply
     */
    static List<Alarm> of(String node, StoreHealth health, StoreLimits limits, boolean stalled) {
        List<Alarm> alarms = new ArrayList<>();
        String lastResort =
                "If no complete copy is left, restore a backup, or keep the remaining records with \"xmpp store rebuild --accept-loss\" on "
                        + node;
        if (health.state() == StoreHealth.State.FAILED) {
            alarms.add(alarm(
                    STORE_FAILED,
                    node,
                    "the store cannot be written (" + health.problem() + "); the Raft log keeps the data meanwhile",
                    "free disk space or repair the data directory; the node retries every second"));
        } else if (health.state() == StoreHealth.State.DAMAGED) {
            alarms.add(alarm(
                    STORE_FAILED,
                    node,
                    "the store's file is damaged (" + health.problem() + ")",
                    "check the disk. The node rebuilds its store once another member with a complete copy is up. "
                            + lastResort));
        } else if (health.state() == StoreHealth.State.CATCHING_UP && stalled) {
            alarms.add(alarm(
                    STORE_INCOMPLETE,
                    node,
                    "the store lacks records that no reachable member has, so archives and profiles cannot be read",
                    "start the members that are down. " + lastResort));
        } else if (health.isComplete() && health.problem() != null) {
            alarms.add(alarm(
                    STORE_DIVERGED,
                    node,
                    "the store " + health.problem(),
                    "take a backup on the member whose copy you want to keep, and run \"xmpp store rebuild\" on the"
                            + " members that differ from it"));
        }
        String consequence =
                "; new messages and profile changes are refused when a majority of the members has no room";
        if (health.freeBytes() < 2 * limits.reserveBytes()) {
            alarms.add(alarm(
                    STORE_FULL,
                    node,
                    "the store's disk has " + ByteSizeFormat.format(health.freeBytes())
                            + " free, and the store stops growing at "
                            + ByteSizeFormat.format(limits.reserveBytes())
                            + consequence,
                    "enlarge the disk, or shorten the retention with \"xmpp store limits --retention DAYS\""));
        } else if (limits.totalBytes() > 0 && health.usedBytes() >= WARNING_SHARE * limits.totalBytes()) {
            alarms.add(
                    alarm(
                            STORE_FULL,
                            node,
                            "the store uses " + ByteSizeFormat.format(health.usedBytes()) + " of its limit of "
                                    + ByteSizeFormat.format(limits.totalBytes()) + consequence,
                            "raise the limit with \"xmpp store limits --total SIZE\", or shorten the retention with \"xmpp store limits --retention DAYS\""));
        }
        return alarms;
    }

    private static Alarm alarm(String type, String node, String description, String remedy) {
        return new Alarm(type, node, "error", node + ": " + description, remedy);
    }
}
