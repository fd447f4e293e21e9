package org.trestle.deploy.simulation.workload;

import org.trestle.protocol.xml.Element;

/**
 * Checks the grace period of the plain bridge for one client. The client keeps the bridge's presence whatever happens to the nodes, unless
 * the bridge has closed a connection itself or stayed away.
 */
final class GraceRule {
    private final Component bridge;
    private final Client client;

    GraceRule(Component bridge, Client client) {
        this.bridge = bridge;
        this.client = client;
        client.presenceListener = this::onPresence;
    }

    private void onPresence(Element presence) {
        if ("unavailable".equals(presence.attribute("type"))
                && bridge.address().equals(presence.attribute("from"))
                && !bridge.mayBeWithdrawn()) {
            client.world.fail(
                    "GraceRule: " + client.name + " was told that the bridge has left, within its grace period");
        }
    }
}
