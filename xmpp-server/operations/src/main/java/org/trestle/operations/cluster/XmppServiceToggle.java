package org.trestle.operations.cluster;

import org.trestle.runtime.shell.ConsoleException;

/**
 * Enables or disables XMPP on this node. A node that leaves its cluster stays disabled until an operator enables it.
 */
public interface XmppServiceToggle {
    boolean enabled();

    /** Changes the setting and saves it to disk before returning. May block. */
    void enable(boolean serve) throws ConsoleException;
}
