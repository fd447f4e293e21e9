package org.trestle.xmpp.session;

import org.trestle.cluster.budget.Priority;

/**
 * Somebody who sends stanzas and can be asked to stop: a stream of this node, or an address behind another node. Each
 * holder counts once; reading goes on when the last one has let go. Any thread.
 */
public interface Source {

    /** Returns how far the sender is trusted. */
    Priority priority();

    /** Stops reading from it because {@code holder} cannot take more; the same holder again changes nothing. */
    void hold(Object holder);

    /** {@code holder} takes stanzas again, or is gone. */
    void release(Object holder);

    /**
     * The stanza that came with this source was given to the socket of a component, and all before it; or it needs nobody's care any
     * more. Whoever has to know is told with {@link Switchboard#tellWritten}.
     */
    default void written() {}
}
