package org.trestle.deploy.simulation.workload;

import org.trestle.deploy.simulation.runtime.World;

/**
 * Makes a peer send at a high rate during faults. It floods its recipients, and sends unrelated stanzas in between, as
 * a bridge with other calls does. Both are rationed, because they dominate the cost of a seed.
 */
final class BusySender {
    private static final int MIN_STANZAS = 65;
    private static final int MAX_STANZAS = 140;

    private final World world;
    private final Peer peer;
    private final Runnable sendStanza;
    private int remainingGaps = 12;
    private boolean hasFlooded;

    /** @param sendStanza makes the peer send one stanza of the workload */
    BusySender(World world, Peer peer, Runnable sendStanza) {
        this.world = world;
        this.peer = peer;
        this.sendStanza = sendStanza;
    }

    /** Sends some more stanzas within this time, and once in a run very many. */
    void joinBurst(int millis) {
        boolean floods = !hasFlooded && world.chance(10);
        hasFlooded |= floods;
        for (int i = floods ? manyStanzas() : 2; i > 0; i--) {
            world.after(0, millis, sendStanza);
        }
    }

    /** Sometimes uses up many sequence numbers, with stanzas that the server ignores. */
    void beforeStanzaOf(Peer sender) {
        if (sender == peer && peer.online && remainingGaps > 0 && world.chance(30)) {
            remainingGaps--;
            peer.sendRepeatedly(
                    "<iq type='result' id='other' from='" + peer.address() + "' to='nobody@" + peer.cluster.domain()
                            + "/phone'/>",
                    manyStanzas());
        }
    }

    private int manyStanzas() {
        return MIN_STANZAS + world.random().nextInt(MAX_STANZAS - MIN_STANZAS);
    }
}
