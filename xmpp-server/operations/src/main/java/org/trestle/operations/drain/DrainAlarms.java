package org.trestle.operations.drain;

import java.util.List;
import java.util.stream.Stream;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.policy.DrainingSites;

/** Raises an alarm for each draining node and site. A drain is intentional, but easily forgotten. */
public final class DrainAlarms implements AlarmTracker.Source {
    public static final String PEER_DRAINING = "xmppClusterPeerDraining";
    static final String SITE_DRAINING = "siteDraining";

    private final Cluster cluster;
    private final DrainingNodes draining;
    private final DrainingSites sites;

    public DrainAlarms(Cluster cluster) {
        this.cluster = cluster;
        this.sites = new DrainingSites(cluster);
        this.draining = new DrainingNodes(cluster.tables());
    }

    @Override
    public List<Alarm> now() {
        Stream<Alarm> ofNodes = cluster.status().peers().stream()
                .filter(peer -> peer.up()
                        && draining.contains(peer.id())
                        && !sites.contains(peer.placement().site()))
                .map(peer -> new Alarm(
                        PEER_DRAINING,
                        peer.name(),
                        "serviceUnavailable",
                        "the node " + peer.name() + " is draining and accepts no new connections",
                        "stop it when \"trestle node status\" on it reports that it is empty; a restart or "
                                + "\"trestle node drain off\" ends the drain"));
        Stream<Alarm> ofSites = sites.all().stream()
                .map(site -> new Alarm(
                        SITE_DRAINING,
                        site,
                        "serviceUnavailable",
                        "the site " + site + " is drained"
                                + (sites.isInEffect(site)
                                        ? " and accepts no clients or calls"
                                        : ", but serves because no other site has a node that is up"),
                        "run \"trestle site undrain " + site + "\" when its maintenance is over"));
        return Stream.concat(ofNodes, ofSites).toList();
    }
}
