package org.trestle.feature.federation.link;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.federation.link.LinkOwnerNodeStore.Owner;
import org.trestle.feature.federation.policy.DomainPair;

/** Reports each link whose queue no node has taken over from its previous owner. Confined to the event loop. */
final class LostQueueDetector {
    /** A standby claims a link sooner than this. Other nodes do so only when they have a stanza for it. */
    private static final int TAKEOVER_TICKS = 3;

    /** A stopping node without a standby releases its links, and is declared lost within this time. */
    private static final int SHUTDOWN_TICKS = 60;

    private record Release(NodeId node, long tick) {}

    private final Consumer<DomainPair> onLost;
    private final Map<DomainPair, Owner> owners = new HashMap<>();
    private final Map<DomainPair, Release> releases = new HashMap<>();

    /** The links of lost nodes, with the tick at which they are reported. */
    private final Map<DomainPair, Long> deadlines = new HashMap<>();

    private long ticks;

    LostQueueDetector(Consumer<DomainPair> onLost) {
        this.onLost = onLost;
    }

    void ownerChanged(DomainPair pair, @Nullable Owner next) {
        Owner previous = next == null ? owners.remove(pair) : owners.put(pair, next);
        if (previous == null) {
            return;
        }
        if (next == null) {
            releases.put(pair, new Release(previous.node(), ticks));
        } else if (next.version() > previous.version()) {
            deadlines.remove(pair);
            if (!next.hasReplica()) {
                onLost.accept(pair);
            }
        }
    }

    void nodeLost(NodeId node) {
        owners.forEach((pair, owner) -> {
            if (owner.node().equals(node)) {
                deadlines.putIfAbsent(pair, ticks + TAKEOVER_TICKS);
            }
        });
        releases.forEach((pair, release) -> {
            if (release.node.equals(node)) {
                onLost.accept(pair);
            }
        });
    }

    /** Called about once a second while this node serves. */
    void tick() {
        ticks++;
        releases.values().removeIf(release -> ticks - release.tick > SHUTDOWN_TICKS);
        for (DomainPair pair : List.copyOf(deadlines.keySet())) {
            if (deadlines.remove(pair, ticks)) {
                onLost.accept(pair);
            }
        }
    }
}
