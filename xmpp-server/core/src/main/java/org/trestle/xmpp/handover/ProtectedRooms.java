package org.trestle.xmpp.handover;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.placement.AddressHomeStore;
import org.trestle.xmpp.placement.CallPlacementStore;
import org.trestle.xmpp.placement.Pools;

/**
 * Lists the rooms whose settings the cluster keeps for a pool. Stateless and thread-safe.
 *
 * @param domains the addresses of the pool
 */
public record ProtectedRooms(Pools pools, List<String> domains) {
    /**
     * A room that may be unavailable without its home.
     *
     * @param home the name of the instance, or an empty string if the record does not show it
     * @param isCertain false if the room opens on another instance whose storage has it
     */
    public record Dependent(Jid room, String home, boolean isCertain) {}

    public List<Jid> all() {
        return records().stream().map(each -> each.call).toList();
    }

    /** Returns the rooms without a call whose homes are absent, drained or not working. */
    public List<Dependent> waiting() {
        return records().stream()
                .filter(each -> (each.isTiedToHome() || !each.settings().isComplete()) && !each.hasBegun())
                .map(each -> new Dependent(each.call, each.settings().keeperName, each.isTiedToHome()))
                .filter(each -> ReadSet.untracked(() -> !pools.acceptsCalls(each.room.domain(), each.home)))
                .toList();
    }

    /** Forgets a room's settings and home, so that any instance may create it again. The result is false if its record has just changed. */
    public CompletionStage<Boolean> release(Jid room) {
        Tables tables = pools.cluster().tables();
        Change.Builder change = CallRecordStore.erasureOf(tables, room);
        change.delete(AddressHomeStore.TABLE, CallPlacementStore.keyOf(room));
        return tables.commit(change.build()).thenApply(outcome -> outcome.applied());
    }

    private List<CallRecord> records() {
        return ReadSet.untracked(() -> domains.stream()
                .filter(pools::isPool)
                .flatMap(domain ->
                        CallRecordStore.readWithIdleRooms(pools.cluster().tables(), domain).stream())
                .filter(each -> each.settings().isProtected())
                .toList());
    }
}
