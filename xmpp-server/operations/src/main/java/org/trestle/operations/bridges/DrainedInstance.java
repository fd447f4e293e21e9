package org.trestle.operations.bridges;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.error.ErrorCategory;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.PoolInstance;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.pool.PoolReport;

/**
 * An instance of a pool.
 *
 * @param addresses those of the pool in all served domains
 */
record DrainedInstance(Pools pools, String bridge, List<String> addresses, String instance) implements DrainTarget {
    /** @param typed the instance's name, the host's name with which that begins, or the address from which it has connected */
    static DrainedInstance find(Pools pools, String bridge, List<String> addresses, @Nullable String typed)
            throws ConsoleException {
        List<PoolReport> known = addresses.stream()
                .flatMap(address -> PoolReport.of(pools, address).stream())
                .toList();
        List<String> names = known.stream().map(PoolReport::name).distinct().toList();
        List<String> matches = names.contains(String.valueOf(typed))
                ? List.of(String.valueOf(typed))
                : known.stream()
                        .filter(each -> typed != null && isOnHost(each, typed))
                        .map(PoolReport::name)
                        .distinct()
                        .toList();
        if (matches.size() == 1) {
            return new DrainedInstance(pools, bridge, addresses, matches.get(0));
        }
        if (names.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "no instance of " + bridge + " has connected; start one behind a connector first");
        }
        if (typed == null || matches.size() > 1) {
            throw new ConsoleException((typed == null ? bridge + " is a pool" : typed + " is ambiguous")
                    + "; name one of its instances: " + String.join(", ", typed == null ? names : matches));
        }
        throw new ConsoleException(
                ErrorCategory.MISSING,
                typed + " is no instance of " + bridge + "; choose one of: " + String.join(", ", names));
    }

    private static boolean isOnHost(PoolReport instance, String host) {
        Lease.Holder holder = instance.holder();
        return (holder != null || instance.drain() != Drain.NONE)
                && (instance.name().matches(Pattern.quote(host) + "-[0-9a-f]{4}")
                        || (holder != null && holder.instance().host().equals(host)));
    }

    private Stream<PoolInstance> instances() {
        return addresses.stream().flatMap(address -> pools.instances(address).stream());
    }

    @Override
    public String description() {
        return "instance " + instance + " of " + bridge;
    }

    @Override
    public String kind() {
        return "instance of " + bridge;
    }

    @Override
    public boolean isConnected() {
        return instances().anyMatch(each -> each.name().equals(instance));
    }

    @Override
    public boolean isDraining() {
        return pools.drains().of(bridge, instance) != Drain.NONE;
    }

    @Override
    public boolean hasAlternative() {
        return addresses.stream()
                .map(pools::instances)
                .allMatch(pool -> pool.stream().noneMatch(each -> each.name().equals(instance))
                        || pool.stream()
                                .anyMatch(each ->
                                        each.acceptsCalls() && !each.name().equals(instance)));
    }

    @Override
    public boolean canMoveCalls(boolean hasHandover) {
        return hasHandover;
    }

    @Override
    public String howToMove() {
        return "run \"xmpp callbridge handover " + bridge + " on\" first, or omit --move";
    }

    @Override
    public Set<Jid> calls() {
        return addresses.stream()
                .flatMap(address -> pools.placements().all(address).stream())
                .filter(each -> each.instance().name().equals(instance))
                .map(CallPlacement::call)
                .collect(Collectors.toSet());
    }

    @Override
    public String progress() {
        List<PoolReport> own = addresses.stream()
                .flatMap(address -> PoolReport.of(pools, address).stream())
                .filter(each -> each.name().equals(instance))
                .toList();
        return DrainTarget.describe(
                own.stream().mapToInt(PoolReport::calls).sum(),
                own.stream().mapToInt(PoolReport::participants).sum());
    }

    @Override
    public Set<String> sessions() {
        return instances()
                .filter(each -> each.name().equals(instance))
                .map(PoolInstance::session)
                .collect(Collectors.toSet());
    }
}
