package org.trestle.operations.xmpp;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.operations.cluster.XmppServiceToggle;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.server.DrainProgress;
import org.trestle.server.RedirectTargets;

/**
 * The interface through which commands inspect and control XMPP on this node. All methods may block and must not be
 * called on an event loop.
 */
public interface XmppAdminOperations extends XmppServiceToggle {

    /** Starts XMPP if it is enabled, and keeps the node's certificates up to date from then on. */
    void start() throws ConsoleException;

    /** Stops XMPP because the node is shutting down. */
    void close() throws ConsoleException;

    /** Returns this node's local settings. */
    LocalNodeSettings state();

    /**
     * Saves and applies new settings, which may start or stop XMPP, change its addresses, or replace its certificate.
     */
    void change(LocalNodeSettings after) throws ConsoleException;

    @Override
    default boolean enabled() {
        return state().enabled();
    }

    @Override
    default void enable(boolean serve) throws ConsoleException {
        change(state().withEnabled(serve));
    }

    /** Watches the source files of a domain's certificate for renewals. An empty list stops watching. */
    default void watchDomainFiles(String domain, List<String> files) throws ConsoleException {
        change(state().withDomainFiles(domain, files));
    }

    /** Restarts XMPP without affecting cluster membership. */
    void restart() throws ConsoleException;

    /**
     * Drains the clients of this node. Clients that cannot resume their sessions are redirected to {@code host}. A null
     * host cancels the drain.
     */
    void drain(@Nullable String host) throws ConsoleException;

    /** Returns the host to which clients are redirected, or null if this node accepts them. */
    @Nullable
    String drainedTo();

    /**
     * Moves the connected clients and call bridges to other nodes, a few at a time. A null argument cancels the drain.
     */
    void evacuate(@Nullable RedirectTargets elsewhere) throws ConsoleException;

    /** Returns whether XMPP redirects its clients or moves them to other nodes. Does not block. */
    default boolean isDraining() {
        return drainedTo() != null;
    }

    /** Returns whether XMPP runs and its ports accept new clients. Does not block. */
    default boolean acceptsClients() {
        return status().running() && !isDraining();
    }

    /** Returns the streams that are still open on this node. */
    DrainProgress remaining();

    /** Returns the configured limit of sessions per user, which applies unless {@code xmpp max_sessions} is set. */
    int maxSessions();

    /** Returns the current status of XMPP on this node. */
    ServiceStatus status();

    /**
     * Returns the reasons, as complete sentences, why clients would reject this node's certificates; empty if there are
     * none.
     */
    List<String> certificateProblems();

    /**
     * The status of XMPP on this node.
     *
     * @param running whether its ports are open
     * @param statusText the text of the field {@code STATUS}
     * @param listening the addresses and interfaces that it listens on
     * @param keyFile the name of the key in use, as the operator gave it
     */
    record ServiceStatus(
            boolean running,
            String statusText,
            List<String> listening,
            String keyFile,
            String certificateFile,
            @Nullable String bundleFile) {}
}
