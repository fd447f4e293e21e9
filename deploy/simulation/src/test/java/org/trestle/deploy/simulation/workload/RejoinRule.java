package org.trestle.deploy.simulation.workload;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.trestle.protocol.xml.Element;

/**
 * Checks that the server does not announce a participant's departure to a bridge after the join that is still in effect. The
 * participants give their joins and their own departures an ID, which the server's announcements lack.
 */
final class RejoinRule {
    /** A participant may not know yet that its session has ended. It does after this time, if a node serves it. */
    private static final int CHECK_MILLIS = 5_000;

    private final Supplier<List<Peer>> peers;

    /** The ID of the latest join that the bridge has received from each participant. */
    private final Map<String, String> joins = new HashMap<>();

    RejoinRule(Peer bridge, Supplier<List<Peer>> peers) {
        this.peers = peers;
        bridge.presenceListener = this::onPresence;
    }

    private void onPresence(Element presence) {
        String from = presence.attribute("from");
        String type = presence.attribute("type");
        if (!String.valueOf(presence.attribute("to")).startsWith(OwnPresence.CALL)) {
            return;
        }
        if (type == null) {
            joins.put(from, presence.attribute("id"));
        } else if (type.equals("unavailable")) {
            String join = joins.remove(from);
            if (join != null
                    && presence.attribute("id") == null
                    && presence.children().isEmpty()) {
                for (Peer peer : peers.get()) {
                    if (peer instanceof Client client && join.equals(client.own.joinId)) {
                        failIfSessionLasts(client, client.own, join);
                    }
                }
            }
        }
    }

    private static void failIfSessionLasts(Client client, OwnPresence session, String join) {
        client.world.after(CHECK_MILLIS, CHECK_MILLIS, () -> {
            if (client.own != session || client.isStopped()) {
                return;
            }
            if (client.isServed() && client.isSettled() && client.node().isReady()) {
                client.world.fail(
                        "RejoinRule: the bridge was told after " + join + " that " + client.name + " has left");
            } else {
                failIfSessionLasts(client, session, join);
            }
        });
    }
}
