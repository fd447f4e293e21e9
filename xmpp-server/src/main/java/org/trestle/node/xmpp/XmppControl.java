package org.trestle.node.xmpp;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.node.cluster.ServiceSwitch;
import org.trestle.node.settings.NodeState;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.server.Elsewhere;
import org.trestle.xmpp.server.Remaining;

/** XMPP on this node, as far as commands see and change it. All methods may block; none is called on an event loop. */
public interface XmppControl extends ServiceSwitch {

    /** Opens XMPP when it is enabled, and looks after the node's certificates from then on. */
    void begin() throws ConsoleException;

    /** Ends it with the node. */
    void close() throws ConsoleException;

    /** What was set for this node alone. */
    NodeState state();

    /** Keeps and applies a new state: starts or stops serving, moves to other addresses, takes another certificate. */
    void change(NodeState after) throws ConsoleException;

    @Override
    default boolean enabled() {
        return state().enabled();
    }

    @Override
    default void enable(boolean serve) throws ConsoleException {
        change(state().withEnabled(serve));
    }

    /** Notices from now on that these files are renewed, with which a domain's certificate came; none: of no files. */
    default void follow(String domain, List<String> files) throws ConsoleException {
        change(state().withDomainFiles(domain, files));
    }

    /** Stops serving XMPP and starts again; the cluster stays. */
    void restart() throws ConsoleException;

    /** Drains the clients of this node, redirecting those that cannot resume to the host; null cancels the drain. */
    void drain(@Nullable String host) throws ConsoleException;

    /** The host to which clients of this node are sent; null when it takes them. */
    @Nullable
    String drainedTo();

    /** Drains clients and call bridges to other nodes, a few at a time; null cancels the drain. */
    void leave(@Nullable Elsewhere elsewhere) throws ConsoleException;

    /** What is left of streams. */
    Remaining remaining();

    /** The most sessions of one user while {@code xmpp max_sessions} is not set. */
    int maxSessions();

    /** What XMPP does on this node now. */
    Serving serving();

    /** Why clients refuse the certificates that they are shown, in whole sentences; empty when they do not. */
    List<String> objections();

    /**
     * What XMPP does on this node now.
     *
     * @param running whether its ports are open
     * @param words for the field {@code STATUS}
     * @param listening the addresses and interfaces that it listens on
     * @param keyFile the key in use, as the operator named it
     */
    record Serving(
            boolean running,
            String words,
            List<String> listening,
            String keyFile,
            String certificateFile,
            @Nullable String bundleFile) {}
}
