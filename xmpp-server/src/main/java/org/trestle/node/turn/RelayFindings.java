package org.trestle.node.turn;

import java.util.List;
import java.util.Set;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Finding.Layer;
import org.trestle.node.console.Purpose;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.ClusterRelays.Known;
import org.trestle.node.turn.RelayProbes.Probed;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Way;
import org.trestle.turn.probe.ProbeVerdict.Outcome;

/**
 * Checks that media can be relayed by sending a packet through this node's relay and each other relay, and back.
 * Blocking.
 */
final class RelayFindings {
    private static final Set<Purpose> MEDIA = Set.of(Purpose.MEDIA);

    private final TurnControl turn;

    RelayFindings(TurnControl turn) {
        this.turn = turn;
    }

    List<Finding> now() throws ConsoleException {
        List<Known> alive = turn.relays().stream()
                .filter(known -> known.alive() && known.relay().taking())
                .toList();
        TurnControl.Relaying here = turn.relaying();
        if (turn.enabled() && !here.running()) {
            return List.of(new Finding(
                    Layer.SERVICE, alive.isEmpty() ? MEDIA : Set.of(), here.words(), "then type \"turn restart\""));
        }
        if (alive.isEmpty()) {
            return List.of(new Finding(
                    Layer.SERVICE,
                    MEDIA,
                    "no node runs a relay: " + here.words(),
                    "type \"turn enable\" on each node"));
        }
        Known first = alive.get(0);
        for (Known other : alive.size() == 1 ? alive : alive.subList(1, alive.size())) {
            for (Probed probed : turn.probe(first.name(), other.name(), List.of(Way.UDP))) {
                if (probed.verdict().outcome() != Outcome.RELAYED) {
                    return List.of(
                            broken(probed, other)); // stop here, because each further probe would take as long to fail
                }
            }
        }
        return List.of();
    }

    private static Finding broken(Probed probed, Known other) {
        if (probed.verdict().outcome() == Outcome.REFUSED) {
            return new Finding(
                    Layer.LOGIN, MEDIA, probed.verdict().words(), "\"turn refusals\" says why it was refused");
        }
        ProbeTarget silent = probed.verdict().silent();
        if (silent != null) {
            return new Finding(
                    Layer.NETWORK,
                    MEDIA,
                    probed.verdict().words(),
                    "allow " + silent.way() + " to port " + silent.address().getPort() + " of " + silent.name()
                            + " in the firewall, and check that \"turn public-ip\" there is the address that "
                            + "others reach; \"turn probe\" tests each transport");
        }
        return new Finding(
                Layer.NETWORK,
                MEDIA,
                probed.verdict().words(),
                "allow UDP to and from the ports " + other.relay().relayPorts().first() + "-"
                        + other.relay().relayPorts().last()
                        + " in the firewall, and check that \"turn public-ip\" is the address that others "
                        + "reach; \"turn probe\" tests each transport");
    }
}
