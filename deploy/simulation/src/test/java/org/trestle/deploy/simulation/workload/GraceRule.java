package org.trestle.deploy.simulation.workload;

import org.trestle.cluster.api.Cluster;
import org.trestle.deploy.simulation.cluster.SimNode;
import org.trestle.protocol.xml.Element;

/**
 * Checks the grace period of the plain bridge for one client. The client keeps the bridge's presence whatever happens to the nodes, unless
 * the bridge has closed a connection itself or stayed away. It loses that presence when the grace period has passed.
 */
final class GraceRule {
    /** The grace period of 10 to 11 s, on a clock that may be slow, and the time for the delivery. */
    private static final int MAX_SECONDS = 14;

    private final Component bridge;
    private final Client client;
    private int secondsWithoutBridge;

    /** @param getsEveryPresence false if the client may be inactive, so that its presence is deferred */
    GraceRule(Component bridge, Client client, boolean getsEveryPresence) {
        this.bridge = bridge;
        this.client = client;
        client.presenceListener = this::onPresence;
        if (getsEveryPresence) {
            countSecond(client.node());
        }
    }

    private void onPresence(Element presence) {
        if ("unavailable".equals(presence.attribute("type"))
                && bridge.address().equals(presence.attribute("from"))
                && !bridge.mayBeWithdrawn()
                && client.node().member().level() >= Cluster.LEVEL_COMPONENT_GRACE) {
            client.world.fail(
                    "GraceRule: " + client.name + " was told that the bridge has left, within its grace period");
        }
    }

    private void countSecond(SimNode previous) {
        SimNode node = client.node();
        boolean isStale = client.picture.presence.containsKey(bridge.address())
                && node == previous
                && client.isServed()
                && node.isReady()
                && node.member().directory().active(bridge.address()) == null;
        secondsWithoutBridge = isStale ? secondsWithoutBridge + 1 : 0;
        if (secondsWithoutBridge > MAX_SECONDS) {
            client.world.fail(
                    "GraceRule: " + client.name + " still has the presence of the bridge, after its grace period");
        } else if (!client.isStopped()) {
            client.world.after(1_000, 1_000, () -> countSecond(node));
        }
    }
}
