package org.trestle.node.cluster;

import org.trestle.node.shell.ConsoleException;

/**
 * Enables or disables XMPP on this node. A node that leaves its cluster stays disabled until an operator enables it.
 */
public interface XmppServiceToggle {
    boolean enabled();

    /** Changes the setting and saves it to disk before returning. May block. */
    void enable(boolean serve) throws ConsoleException;
}
