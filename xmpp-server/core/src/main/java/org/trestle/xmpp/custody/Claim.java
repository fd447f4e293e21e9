package org.trestle.xmpp.custody;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberView;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;

/**
 * Collects copies of one sender's owed stanzas from all nodes. It is complete when each node that is up has answered, or its standby has
 * answered with a complete replica. It therefore does not wait for the node that the sender has left. Thread-safe.
 */
final class Claim {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

    /** The requests since the latest loss of a node. */
    private static final class Round {
        final long lossIndex;

        /** The nodes that are not covered yet, and their epochs. */
        final Map<NodeId, Long> missing = new LinkedHashMap<>();

        final Map<UUID, OwedStanza> stanzas = new LinkedHashMap<>();

        Round(long lossIndex) {
            this.lossIndex = lossIndex;
        }
    }

    private final Cluster cluster;
    private final Timers timers;
    private final Jid sender;
    private final CompletableFuture<List<OwedStanza>> result = new CompletableFuture<>();
    private final Object lock = new Object();
    private @Nullable Round current;

    Claim(Cluster cluster, Timers timers, Jid sender) {
        this.cluster = cluster;
        this.timers = timers;
        this.sender = sender;
    }

    /** Completes with the stanzas, in their order for each recipient. It never fails. */
    CompletionStage<List<OwedStanza>> result() {
        return result;
    }

    /** Asks all nodes. It must be called again after each loss of a node, whose stanzas may be on one that has answered already. */
    void start(long lossIndex) {
        Round round = new Round(lossIndex);
        for (MemberView.Member server : cluster.members().servers()) {
            long epoch = cluster.standbys().epochOf(server.id());
            if (epoch != 0) {
                round.missing.put(server.id(), epoch);
            }
        }
        List<NodeId> nodes = List.copyOf(round.missing.keySet());
        synchronized (lock) {
            if (current != null && current.lossIndex >= lossIndex) {
                return;
            }
            current = round;
        }
        nodes.forEach(node -> ask(round, node, 0, new ArrayList<>()));
        add(round, List.of(), Map.of());
    }

    /** Gives up, because this node does not serve the sender any more. */
    void cancel() {
        result.complete(List.of());
    }

    private void ask(Round round, NodeId node, long after, List<OwedStanza> earlierParts) {
        cluster.rpc()
                .call(node, ClaimAnswer.SUBJECT, new ClaimAnswer.Request(sender, after, round.lossIndex).encode())
                .whenComplete((bytes, failure) -> {
                    ClaimAnswer answer = failure == null ? ClaimAnswer.decode(bytes) : null;
                    if (answer != null) {
                        earlierParts.addAll(answer.stanzas());
                        if (answer.next() != 0) {
                            ask(round, node, answer.next(), earlierParts);
                            return;
                        }
                        add(round, earlierParts, answer.covered());
                    }
                    retryIfMissing(round, node);
                });
    }

    /** A node that accepts no replicas has no XMPP server, or is draining. In the second case, its standby has its stanzas. */
    private void retryIfMissing(Round round, NodeId node) {
        Long epoch;
        synchronized (lock) {
            epoch = round.equals(current) && !result.isDone() ? round.missing.get(node) : null;
        }
        if (epoch == null) {
            return;
        }
        if (cluster.standbys().acceptsReplicas(node)) {
            timers.after(RETRY_PAUSE, () -> ask(round, node, 0, new ArrayList<>()));
        } else if (cluster.standbys().epochOf(node) == epoch) {
            add(round, List.of(), Map.of(node, epoch));
        }
    }

    /** Each node has a sender's undelivered stanzas from the oldest one on, so their lists can be joined in any order. */
    private void add(Round round, List<OwedStanza> stanzas, Map<NodeId, Long> covered) {
        List<OwedStanza> all;
        synchronized (lock) {
            stanzas.forEach(
                    each -> round.stanzas.merge(each.id(), each, (known, other) -> other.isRefused() ? other : known));
            covered.forEach(round.missing::remove);
            if (!round.equals(current) || !round.missing.isEmpty()) {
                return;
            }
            all = List.copyOf(round.stanzas.values());
        }
        result.complete(all);
    }
}
