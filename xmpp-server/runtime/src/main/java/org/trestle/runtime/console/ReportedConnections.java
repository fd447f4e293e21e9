package org.trestle.runtime.console;

import java.util.List;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;

/**
 * The session directory as commands report it. A node without a quorum has closed its own connections, and cannot know those of
 * the others, but its copy of the directory still lists them all. It therefore reports none, and says why. Thread-safe.
 */
public record ReportedConnections(Cluster cluster) {
    /** Waits like {@link ReadBarrier#await}, and warns if the command cannot report connections. */
    public static ReportedConnections await(Cluster cluster, ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        ReportedConnections connections = new ReportedConnections(cluster);
        if (!connections.areKnown()) {
            request.progress("no connections are listed: this node has none, and those of the other nodes are unknown");
        }
        return connections;
    }

    public boolean areKnown() {
        return cluster.serving();
    }

    public List<Binding> bindings(String account) {
        return areKnown() ? cluster.directory().bindings(account) : List.of();
    }

    public List<ComponentConnectionEntry> attachments(String domain) {
        return areKnown() ? cluster.directory().attachments(domain) : List.of();
    }
}
