package org.trestle.operations.cluster;

import org.trestle.runtime.shell.ConsoleException;

/**
 * Enables or disables XMPP on this node. A node that leaves its cluster stays disabled until an operator enables it.
 */
public interface XmppServiceToggle {
    /** For a witness, which has no XMPP service. */
    XmppServiceToggle NONE = new XmppServiceToggle() {
        @Override
        public boolean enabled() {
            return false;
        }

        @Override
        public void enable(boolean serve) throws ConsoleException {
            if (serve) {
                throw new ConsoleException("this node is a witness, which serves no clients");
            }
        }
    };

    boolean enabled();

    /** Changes the setting and saves it to disk before returning. May block. */
    void enable(boolean serve) throws ConsoleException;
}
