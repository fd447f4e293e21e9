package org.trestle.feature.connector;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.pool.PoolOutage;

/** Names each pool that cannot serve a new call. Thread-safe. */
final class PoolOutageAlarms implements AlarmTracker.Source {
    static final String POOL_UNAVAILABLE = "xmppPoolUnavailable";

    /** The instances of a pool reconnect within this time after the failure of a node. */
    static final Duration DELAY = Duration.ofSeconds(15);

    private final Pools pools;
    private final CallBridges bridges;
    private final Supplier<List<String>> domains;
    private final LastingAlarms lasting;

    /** @param domains the served domains, beginning with the primary one */
    PoolOutageAlarms(Pools pools, CallBridges bridges, Supplier<List<String>> domains) {
        this.pools = pools;
        this.bridges = bridges;
        this.domains = domains;
        lasting = new LastingAlarms(DELAY, pools.timers());
    }

    @Override
    public List<Alarm> now() {
        // Without a quorum the leases are stale, and another alarm reports the cause.
        return lasting.filter(bridges.componentNames().stream()
                .filter(name -> pools.cluster().serving() && bridges.isPool(name))
                .flatMap(this::addressesOf)
                .flatMap(address ->
                        Stream.ofNullable(PoolOutage.of(pools, address)).map(outage -> alarm(address, outage)))
                .toList());
    }

    /** Returns the addresses at which instances have connected, or else that in the primary domain. */
    private Stream<String> addressesOf(String name) {
        List<String> all = ComponentAddresses.all(name, domains.get());
        List<String> used = all.stream()
                .filter(each -> !pools.leases().poolOf(each).isEmpty())
                .toList();
        return used.isEmpty() ? all.stream().limit(1) : used.stream();
    }

    private static Alarm alarm(String address, PoolOutage outage) {
        String remedy = switch (outage) {
            case ALL_DRAINED -> "start another instance, or run \"xmpp callbridge undrain " + address + " <instance>\"";
            case STATE_FULL -> StateBudgets.STATE_ROOMS.remedy();
            case NO_INSTANCE, NONE_READY, ALL_REFUSING -> "check its programs and their connectors";
        };
        return new Alarm(
                POOL_UNAVAILABLE,
                address,
                "error",
                "the pool " + address + " cannot serve new calls, because " + outage.reason(),
                remedy + "; \"xmpp callbridge status " + address + "\" lists the instances");
    }
}
