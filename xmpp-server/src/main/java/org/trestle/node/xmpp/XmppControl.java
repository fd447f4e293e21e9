package org.trestle.node.xmpp;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.node.cluster.ServiceSwitch;
import org.trestle.node.settings.NodeState;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.server.Elsewhere;
import org.trestle.xmpp.server.Remaining;

/**
 * The interface through which commands inspect and control XMPP on this node. All methods may block and must not be
 * called on an event loop.
 */
public interface XmppControl extends ServiceSwitch {

    /** Starts XMPP if it is enabled, and keeps the node's certificates up to date from then on. */
    void begin() throws ConsoleException;

    /** Stops XMPP because the node is shutting down. */
    void close() throws ConsoleException;

    /** Returns this node's local settings. */
    NodeState state();

    /**
     * Saves and applies new settings, which may start or stop XMPP, change its addresses, or replace its certificate.
     */
    void change(NodeState after) throws ConsoleException;

    @Override
    default boolean enabled() {
        return state().enabled();
    }

    @Override
    default void enable(boolean serve) throws ConsoleException {
        change(state().withEnabled(serve));
    }

    /** Watches the source files of a domain's certificate for renewals. An empty list stops watching. */
    default void follow(String domain, List<String> files) throws ConsoleException {
        change(state().withDomainFiles(domain, files));
    }

    /** Restarts XMPP without affecting cluster membership. */
    void restart() throws ConsoleException;

    /** Drains the clients of this node, redirecting those that cannot resume to the host; null cancels the drain. */
    void drain(@Nullable String host) throws ConsoleException;

    /** Returns the host to which clients are redirected, or null if this node accepts them. */
    @Nullable
    String drainedTo();

    /** Drains clients and call bridges to other nodes, a few at a time; null cancels the drain. */
    void leave(@Nullable Elsewhere elsewhere) throws ConsoleException;

    /** Returns the streams that are still open on this node. */
    Remaining remaining();

    /** Returns the configured limit of sessions per user, which applies unless {@code xmpp max_sessions} is set. */
    int maxSessions();

    /** Returns the current status of XMPP on this node. */
    Serving serving();

    /**
     * Returns the reasons, as complete sentences, why clients would reject this node's certificates; empty if there are
     * none.
     */
    List<String> objections();

    /**
     * The status of XMPP on this node.
     *
     * @param running whether its ports are open
     * @param words the text of the field {@code STATUS}
     * @param listening the addresses and interfaces that it listens on
     * @param keyFile the name of the key in use, as the operator gave it
     */
    record Serving(
            boolean running,
            String words,
            List<String> listening,
            String keyFile,
            String certificateFile,
            @Nullable String bundleFile) {}
}
