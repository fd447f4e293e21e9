package org.trestle.node.turn;

import java.util.List;
import java.util.Set;
import org.trestle.node.console.DiagnosedFunction;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Finding.Layer;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.ClusterRelayProber.ProbeReport;
import org.trestle.node.turn.ClusterRelays.KnownRelay;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbeResult.Outcome;

/**
 * Checks that media can be relayed by sending a packet through this node's relay and each other relay, and back.
 * Blocking.
 */
final class RelayDiagnostics {
    private static final Set<DiagnosedFunction> MEDIA = Set.of(DiagnosedFunction.MEDIA);

    private final TurnControl turn;
    private final boolean hasEdges;

    /**
     * @param hasEdges whether the cluster has edge proxies, whose relays can serve both internal and external clients
     */
    RelayDiagnostics(TurnControl turn, boolean hasEdges) {
        this.hasEdges = hasEdges;
        this.turn = turn;
    }

    List<Finding> now() throws ConsoleException {
        List<KnownRelay> alive = turn.relays().stream()
                .filter(known -> known.alive() && known.relay().accepting())
                .toList();
        TurnControl.RelayStatus here = turn.status();
        if (turn.enabled() && !here.running()) {
            return List.of(new Finding(
                    Layer.SERVICE,
                    alive.isEmpty() && !hasEdges ? MEDIA : Set.of(),
                    here.message(),
                    "then type \"turn restart\""));
        }
        if (alive.isEmpty() && hasEdges) {
            return List.of();
        }
        if (alive.isEmpty()) {
            return List.of(new Finding(
                    Layer.SERVICE,
                    MEDIA,
                    "no node runs a relay: " + here.message(),
                    "type \"turn enable\" on each node"));
        }
        KnownRelay first = alive.get(0);
        for (KnownRelay other : alive.size() == 1 ? alive : alive.subList(1, alive.size())) {
            for (ProbeReport probed : turn.probe(first.name(), other.name(), List.of(Protocol.UDP))) {
                if (probed.verdict().outcome() != Outcome.RELAYED) {
                    // Report only the first failed probe, because each further probe would take just as long to fail.
                    return List.of(broken(probed, other));
                }
            }
        }
        return List.of(Finding.verified(Layer.NETWORK, Set.of(), "the relays forward packets inside the site"));
    }

    private static Finding broken(ProbeReport probed, KnownRelay other) {
        if (probed.verdict().outcome() == Outcome.REFUSED) {
            return new Finding(
                    Layer.LOGIN, MEDIA, probed.verdict().message(), "\"turn refusals\" says why it was refused");
        }
        ProbeTarget unreachable = probed.verdict().unreachable();
        if (unreachable != null) {
            return new Finding(
                    Layer.NETWORK,
                    MEDIA,
                    probed.verdict().message(),
                    "allow " + unreachable.protocol() + " to port "
                            + unreachable.address().getPort() + " of " + unreachable.name()
                            + " in the firewall, and check that \"turn public-ip\" there is the address that "
                            + "others reach; \"turn probe\" tests each transport");
        }
        return new Finding(
                Layer.NETWORK,
                MEDIA,
                probed.verdict().message(),
                "allow UDP to and from the ports " + other.relay().relayPorts().first() + "-"
                        + other.relay().relayPorts().last()
                        + " in the firewall, and check that \"turn public-ip\" is the address that others "
                        + "reach; \"turn probe\" tests each transport");
    }
}
