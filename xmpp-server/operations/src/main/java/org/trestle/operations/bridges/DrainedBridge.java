package org.trestle.operations.bridges;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.trestle.admin.capability.HostedCalls;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.cluster.api.ReadSet;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.handover.CallParticipants;
import org.trestle.xmpp.placement.CallIdStore;
import org.trestle.xmpp.placement.Pools;

/**
 * A call bridge that is no pool. A packaged bridge shares the calls of spaces with the other packaged ones. Any other gets no guests of new
 * calls, although users can still join at its address.
 *
 * @param addresses those of the bridge in all served domains
 * @param others the addresses of all other call bridges
 */
record DrainedBridge(Pools pools, HostedCalls spaceCalls, String bridge, List<String> addresses, List<String> others)
        implements DrainTarget {
    @Override
    public String instance() {
        return BridgeDrains.WHOLE_BRIDGE;
    }

    @Override
    public String description() {
        return "callbridge " + bridge;
    }

    @Override
    public String kind() {
        return isPackaged() ? "packaged bridge" : "call bridge";
    }

    private boolean hostsSpaces(String address) {
        return ReadSet.untracked(() -> spaceCalls.isHost().test(address));
    }

    private boolean isPackaged() {
        return addresses.stream().anyMatch(this::hostsSpaces)
                || !ownSpaceCalls().isEmpty();
    }

    private List<HostedCalls.Call> ownSpaceCalls() {
        return ReadSet.untracked(spaceCalls.calls()::get).stream()
                .filter(each -> addresses.contains(each.bridge()))
                .toList();
    }

    private boolean isConnected(String address) {
        return pools.cluster().directory().active(address) != null;
    }

    @Override
    public boolean isConnected() {
        return addresses.stream().anyMatch(this::isConnected);
    }

    @Override
    public boolean isDraining() {
        return pools.drains().of(bridge, instance()) != Drain.NONE;
    }

    @Override
    public boolean hasAlternative() {
        boolean isPackaged = isPackaged();
        return !isConnected()
                || others.stream()
                        .anyMatch(each -> isConnected(each)
                                && hostsSpaces(each) == isPackaged
                                && pools.drains().of(each, instance()) == Drain.NONE);
    }

    @Override
    public boolean canMoveCalls(boolean hasHandover) {
        return isPackaged();
    }

    @Override
    public String howToMove() {
        return "omit --move, because only packaged bridges and the instances of a pool take over each other's calls";
    }

    private Map<Jid, Integer> participantsByCall() {
        Map<Jid, Integer> calls = new HashMap<>();
        if (isPackaged()) {
            ownSpaceCalls().forEach(each -> calls.put(Jid.of(each.id() + '@' + each.bridge()), each.participants()));
            return calls;
        }
        new CallIdStore(pools.cluster().tables())
                .all(CallIdStore.ALL_BRIDGES).stream()
                        .filter(each -> addresses.contains(each.call().domain())
                                && each.isYoungerThan(
                                        CallIdStore.LINGER, pools.timers().now()))
                        .forEach(each -> calls.put(each.call(), 0));
        addresses.stream()
                .filter(this::isConnected)
                .forEach(address -> CallParticipants.of(pools.cluster(), address)
                        .byCall()
                        .forEach((call, users) -> calls.put(call, users.size())));
        return calls;
    }

    @Override
    public Set<Jid> calls() {
        return participantsByCall().keySet();
    }

    @Override
    public String progress() {
        BridgeStatus.Calls calls = count();
        return DrainTarget.describe(calls.count(), calls.participants());
    }

    BridgeStatus.Calls count() {
        Map<Jid, Integer> calls = participantsByCall();
        return new BridgeStatus.Calls(
                calls.size(),
                calls.values().stream().mapToInt(Integer::intValue).sum());
    }

    @Override
    public Set<String> sessions() {
        return Set.of(); // The participants of a space join its next bridge themselves.
    }
}
