package org.trestle.runtime.console;

import java.time.Duration;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.shell.ConsoleException;

/** Makes read-only commands show up-to-date cluster state, even if this node lags behind. */
public final class ReadBarrier {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private ReadBarrier() {}

    /**
     * Waits until this node has applied every entry committed before the call, and prints a warning if it cannot
     * confirm that. It does not fail without a quorum, because operators need read-only commands most during an outage.
     * {@link StateReadGuard} warns then.
     */
    public static void await(Cluster cluster, ConsoleRequest request) {
        if (!cluster.serving()) {
            return;
        }
        try {
            Await.done(cluster.tables().barrier(), TIMEOUT);
        } catch (ConsoleException failure) {
            request.progress("this node could not reach the other nodes in time: showing its last known state");
        }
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
