package org.trestle.feature.jitsi.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.budget.BoundedMap;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiInstallations;
import org.trestle.feature.jitsi.admin.JitsiReport.Bridge;
import org.trestle.feature.muc.Rooms;

/** Raises alarms for a focus or a videobridge that is missing from the brewery room. Thread-safe. */
public final class JitsiAlarms implements AlarmTracker.Source {
    public static final String FOCUS_MISSING = "jitsiFocusMissing";
    public static final String BRIDGE_MISSING = "jitsiBridgeMissing";

    /** The time that a program gets to restart, or to connect after this node has started. */
    private static final Duration GRACE = Duration.ofSeconds(30);

    /** How long one of several bridges is reported. It may have been removed on purpose, or have got another name. */
    private static final Duration BRIDGE_MEMORY = Duration.ofMinutes(15);

    private static final int MAX_BRIDGES = 1000;

    /** When the programs of one installation were last seen. */
    private static final class Sightings {
        final Map<String, Long> bridgeNanos = BoundedMap.lru(MAX_BRIDGES);
        long focusNanos;
        long anyBridgeNanos;

        Sightings(long now) {
            focusNanos = now;
            anyBridgeNanos = now;
        }
    }

    private final Object lock = new Object();
    private final Cluster cluster;
    private final LongSupplier nanos;
    private final Map<JitsiInstallation, Sightings> sightings = new HashMap<>();

    public JitsiAlarms(Cluster cluster, LongSupplier nanos) {
        this.cluster = cluster;
        this.nanos = nanos;
    }

    @Override
    public List<Alarm> now() {
        synchronized (lock) {
            // Without a quorum, this node's view of the rooms is stale, and a separate alarm reports that.
            List<JitsiInstallation> installations =
                    cluster.serving() ? JitsiInstallations.all(cluster.tables()) : List.of();
            sightings.keySet().retainAll(installations);
            long now = nanos.getAsLong();
            List<Alarm> alarms = new ArrayList<>();
            for (JitsiInstallation each : installations) {
                Sightings seen = sightings.computeIfAbsent(each, first -> new Sightings(now));
                checkFocus(each, seen, now, alarms);
                checkBridges(each, seen, now, alarms);
            }
            return alarms;
        }
    }

    private void checkFocus(JitsiInstallation installation, Sightings seen, long now, List<Alarm> alarms) {
        if (Rooms.occupants(cluster.tables(), installation.brewery()).stream()
                .anyMatch(each -> installation.isFocus(each.jid()))) {
            seen.focusNanos = now;
        } else if (now - seen.focusNanos >= GRACE.toNanos()) {
            alarms.add(
                    new Alarm(
                            FOCUS_MISSING,
                            installation.domain(),
                            "notConnected",
                            "the focus " + installation.focus() + " is not in the room " + installation.brewery()
                                    + ", so nobody can join a meeting",
                            "start or restart Jicofo, which may still hold a connection to a dead node, and check \"xmpp jitsi status\""));
        }
    }

    private void checkBridges(JitsiInstallation installation, Sightings seen, long now, List<Alarm> alarms) {
        for (Bridge each : JitsiReport.bridges(cluster, installation)) {
            seen.anyBridgeNanos = now;
            if (each.state().equals("ending")) {
                seen.bridgeNanos.remove(each.name());
            } else {
                seen.bridgeNanos.put(each.name(), now);
            }
        }
        seen.bridgeNanos.values().removeIf(last -> now - last > BRIDGE_MEMORY.toNanos());
        String remedy = "start or restart the videobridge, and check \"xmpp jitsi status\"";
        if (now - seen.anyBridgeNanos >= GRACE.toNanos()) {
            alarms.add(new Alarm(
                    BRIDGE_MISSING,
                    installation.domain(),
                    "notConnected",
                    "no videobridge is in the room " + installation.brewery() + ", so meetings have no media",
                    remedy));
        }
        seen.bridgeNanos.forEach((name, last) -> {
            if (now - last >= GRACE.toNanos()) {
                alarms.add(new Alarm(
                        BRIDGE_MISSING,
                        installation.domain() + "/" + name,
                        "notConnected",
                        "the videobridge " + name + " has left the room " + installation.brewery()
                                + " without a graceful shutdown",
                        remedy));
            }
        });
    }
}
