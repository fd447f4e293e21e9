package org.trestle.edge.forward;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What an edge remembers of the clusters that have its key. A cluster that was restored from a backup has that key too, and so
 * does a node that has left, but their nodes have other IDs.
 *
 * @param fingerprint the certificate of the enrollment to which the IDs belong
 * @param members the nodes of the cluster that the edge serves; empty until a node has sent settings
 * @param copies the nodes of other clusters that have accepted clients at the same time as that one, oldest first
 */
public record ServedCluster(String fingerprint, Set<String> members, List<String> copies) {
    public static final ServedCluster NONE = of("");

    private static final int MAX_COPY_NODES = 256;

    public ServedCluster {
        members = Set.copyOf(members);
        copies = List.copyOf(copies.subList(Math.max(0, copies.size() - MAX_COPY_NODES), copies.size()));
    }

    static ServedCluster of(String fingerprint) {
        return new ServedCluster(fingerprint, Set.of(), List.of());
    }

    /** Returns whether these nodes are the served cluster, whose members may have changed. */
    boolean isSame(Set<String> nodes) {
        return !Collections.disjoint(members, nodes);
    }

    boolean isCopy(Set<String> nodes) {
        return copies.stream().anyMatch(nodes::contains);
    }

    ServedCluster withMembers(Set<String> nodes) {
        return new ServedCluster(
                fingerprint,
                nodes,
                copies.stream().filter(id -> !nodes.contains(id)).toList());
    }

    ServedCluster withCopy(Set<String> nodes) {
        return new ServedCluster(
                fingerprint,
                members,
                Stream.concat(copies.stream(), nodes.stream()).distinct().toList());
    }
}
