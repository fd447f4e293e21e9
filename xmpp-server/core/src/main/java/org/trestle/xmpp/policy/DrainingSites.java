package org.trestle.xmpp.policy;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Sites;

/**
 * The sites that an operator has drained for maintenance. Unlike the drain of a node, that of a site outlasts restarts.
 * Thread-safe.
 */
public final class DrainingSites {
    private static final String PREFIX = "draining-site/";

    private final Cluster cluster;

    public DrainingSites(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns whether an operator has drained the site, and has not ended the drain. */
    public boolean contains(String site) {
        return !site.isEmpty() && cluster.tables().get(Sites.TABLE, PREFIX + site) != null;
    }

    /**
     * Returns whether the site's nodes, edges and call bridges must refuse work now. A drain is suspended while no other
     * site has a node that is up, because nobody would serve otherwise.
     */
    public boolean isInEffect(String site) {
        return contains(site)
                && cluster.status().servers().stream()
                        .anyMatch(peer -> peer.up()
                                && peer.voting()
                                && !contains(peer.placement().site()));
    }

    /** Returns the labels of the drained sites in alphabetical order. */
    public List<String> all() {
        return cluster.tables().rows(Sites.TABLE).stream()
                .map(Row::key)
                .filter(key -> key.startsWith(PREFIX))
                .map(key -> key.substring(PREFIX.length()))
                .toList();
    }

    /** Marks a site and its nodes in one change, so that none of these nodes hands its work to another of them. */
    public CompletionStage<?> add(String site, List<NodeId> nodes, Instant since) {
        Change.Builder change = Change.of().put(Sites.TABLE, PREFIX + site, new byte[0]);
        nodes.forEach(node -> DrainingNodes.mark(change, node, since));
        return cluster.tables().commit(change.build());
    }

    /** Ends the drain of a site. Each of its nodes then removes its own mark. */
    public CompletionStage<?> remove(String site) {
        return cluster.tables()
                .commit(Change.of().delete(Sites.TABLE, PREFIX + site).build());
    }
}
