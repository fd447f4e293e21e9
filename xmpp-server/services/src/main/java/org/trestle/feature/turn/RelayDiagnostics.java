package org.trestle.feature.turn;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.trestle.feature.turn.ClusterRelayProber.ProbeReport;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.relay.RelayCapacity;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.probe.RelayProbeResult.Outcome;

/**
 * Checks that media can be relayed by sending a packet through this node's relay and each other relay, and back.
 * Blocking.
 */
final class RelayDiagnostics {
    private static final Set<HealthCheckCategory> MEDIA = Set.of(HealthCheckCategory.MEDIA);

    private final TurnAdminOperations turn;
    private final boolean hasEdges;

    /**
     * @param hasEdges whether the cluster has edge proxies, whose relays can serve both internal and external clients
     */
    RelayDiagnostics(TurnAdminOperations turn, boolean hasEdges) {
        this.hasEdges = hasEdges;
        this.turn = turn;
    }

    List<DiagnosticFinding> now() throws ConsoleException {
        List<DiagnosticFinding> findings = new ArrayList<>(forwarding());
        RelayCapacity capacity = turn.capacity();
        if (capacity != null) {
            findings.add(
                    capacity.lacksFiles()
                            ? new DiagnosticFinding(
                                    Layer.SERVICE,
                                    Set.of(),
                                    capacity.text(),
                                    RelayCapacity.REMEDY + ", or lower the quota")
                            : DiagnosticFinding.verified(Layer.MACHINE, Set.of(), capacity.text()));
        }
        return findings;
    }

    private List<DiagnosticFinding> forwarding() throws ConsoleException {
        List<KnownRelay> alive = turn.relays().stream()
                .filter(known -> known.alive() && known.relay().accepting())
                .toList();
        TurnAdminOperations.RelayStatus here = turn.status();
        if (turn.isStarting()) {
            return List.of(notReady("the relay of this node is starting"));
        }
        if (turn.enabled() && !here.running()) {
            return List.of(new DiagnosticFinding(
                    Layer.SERVICE,
                    alive.isEmpty() && !hasEdges ? MEDIA : Set.of(),
                    here.message(),
                    "then type \"turn restart\""));
        }
        if (alive.isEmpty() && hasEdges) {
            return List.of();
        }
        if (turn.enabled() && turn.relays().stream().noneMatch(KnownRelay::alive)) {
            return List.of(notReady("the relay of this node runs, but is not offered to clients yet"));
        }
        if (alive.isEmpty()) {
            return List.of(new DiagnosticFinding(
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
        return List.of(
                DiagnosticFinding.verified(Layer.NETWORK, Set.of(), "the relays forward packets inside the site"));
    }

    /** A relay that is starting needs no remedy. */
    private static DiagnosticFinding notReady(String description) {
        return DiagnosticFinding.notVerified(
                Layer.SERVICE, MEDIA, description, "run \"xmpp doctor\" again in a moment");
    }

    private static DiagnosticFinding broken(ProbeReport probed, KnownRelay other) {
        if (probed.verdict().outcome() == Outcome.REFUSED) {
            return new DiagnosticFinding(
                    Layer.LOGIN, MEDIA, probed.verdict().message(), "\"turn refusals\" says why it was refused");
        }
        ProbeTarget unreachable = probed.verdict().unreachable();
        if (unreachable != null) {
            return new DiagnosticFinding(
                    Layer.NETWORK,
                    MEDIA,
                    probed.verdict().message(),
                    "allow " + unreachable.protocol() + " to port "
                            + unreachable.address().getPort() + " of " + unreachable.name()
                            + " in the firewall, and check that \"turn public-ip\" there is the address that "
                            + "others reach; \"turn probe\" tests each transport");
        }
        return new DiagnosticFinding(
                Layer.NETWORK,
                MEDIA,
                probed.verdict().message(),
                "allow UDP to and from the ports " + other.relay().relayPorts().first() + "-"
                        + other.relay().relayPorts().last()
                        + " in the firewall, and check that \"turn public-ip\" is the address that others "
                        + "reach; \"turn probe\" tests each transport");
    }
}
