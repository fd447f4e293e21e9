package org.trestle.runtime.console;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.runtime.shell.ConsoleException;

/** Makes read-only commands show up-to-date cluster state, even if this node lags behind. */
public final class ReadBarrier {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private ReadBarrier() {}

    /**
     * Waits until this node has applied every entry committed before the call, and prints a warning if it cannot
     * confirm that. It does not fail without a quorum, because operators need read-only commands most during an outage.
     */
    public static void await(Cluster cluster, ConsoleRequest request) {
        if (cluster.isForming()) {
            request.progress(
                    "this node waits for its cluster, and does not have its data yet (\"xmpp cluster status\")");
            return;
        }
        if (!cluster.serving()) {
            request.progress(
                    cluster.status().commitIndex() == 0
                            ? "this node has not reached its cluster since it started: its data on disk is intact, "
                                    + "and is shown once a majority of nodes is up (\"xmpp cluster status\")"
                            : "this node has no quorum: showing its last known state" + age(cluster.status()));
            return;
        }
        try {
            Await.done(cluster.tables().barrier(), TIMEOUT);
        } catch (ConsoleException failure) {
            request.progress("this node could not reach the other nodes in time: showing its last known state");
        }
    }

    /** Returns the time since the last contact with a majority, as a suffix for a message; empty if unknown. */
    static String age(ClusterStatus status) {
        List<Duration> lastContacts = status.peers().stream()
                .filter(peer -> !peer.id().equals(status.self()))
                .flatMap(peer -> Stream.ofNullable(peer.lastHeard()))
                .sorted()
                .toList();
        // Sorted by recency, the first "others" peers form a majority together with this node. The contact time of the
        // last of them is therefore the last time at which this node was in contact with a majority.
        int others = status.peers().size() / 2;
        return others == 0 || lastContacts.size() < others
                ? ""
                : ", from " + DurationText.format(lastContacts.get(others - 1)) + " ago";
    }

    /** Waits until this node has applied all committed changes, and fails if it cannot. For commands that change what they read. */
    public static void require(Cluster cluster) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
    }

    /**
     * Returns the error for a command that needs a domain and finds none. A node that has started without a quorum may not
     * have loaded the domain yet, so it must not advise setting one.
     */
    public static ConsoleException missingDomain(Cluster cluster) {
        return cluster.serving()
                ? new ConsoleException(
                        ErrorCategory.CONFLICT, "the server has no domain; set one with \"xmpp domain <domain>\" first")
                : new ConsoleException(
                        ErrorCategory.BUSY,
                        "this node does not know the domain, because it has no quorum; run \"xmpp cluster status\"");
    }
}
