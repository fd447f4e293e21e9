package org.trestle.xmpp.policy;

import static org.trestle.cluster.api.ClusterRow.DRAINING_SITE;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterRow;
import org.trestle.cluster.api.NodeId;

/**
 * The sites that an operator has drained for maintenance. Unlike the drain of a node, that of a site outlasts restarts.
 * Thread-safe.
 */
public final class DrainingSites {

    private final Cluster cluster;

    public DrainingSites(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns whether an operator has drained the site, and has not ended the drain. */
    public boolean contains(String site) {
        return !site.isEmpty() && cluster.tables().get(ClusterRow.TABLE, DRAINING_SITE.key(site)) != null;
    }

    /**
     * Returns whether the site's nodes, edges and call bridges must refuse work now. A drain is suspended while no other
     * site has a node that is up, because nobody would serve otherwise.
     */
    public boolean isInEffect(String site) {
        return contains(site)
                && cluster.members().servers().stream()
                        .anyMatch(peer -> peer.up()
                                && peer.voting()
                                && !contains(peer.placement().site()));
    }

    /** Returns the labels of the drained sites in alphabetical order. */
    public List<String> all() {
        return DRAINING_SITE
                .rows(cluster.tables())
                .map(DRAINING_SITE::subjectOf)
                .toList();
    }

    /** Marks a site and its nodes in one change, so that none of these nodes hands its work to another of them. */
    public CompletionStage<?> add(String site, List<NodeId> nodes, Instant since) {
        Change.Builder change = Change.of().put(ClusterRow.TABLE, DRAINING_SITE.key(site), new byte[0]);
        nodes.forEach(node -> DrainingNodes.mark(change, node, since));
        return cluster.tables().commit(change.build());
    }

    /** Ends the drain of a site. Each of its nodes then removes its own mark. */
    public CompletionStage<?> remove(String site) {
        return cluster.tables()
                .commit(Change.of()
                        .delete(ClusterRow.TABLE, DRAINING_SITE.key(site))
                        .build());
    }
}
