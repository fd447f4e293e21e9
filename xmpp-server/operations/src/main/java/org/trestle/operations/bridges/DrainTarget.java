package org.trestle.operations.bridges;

import java.util.Set;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.protocol.jid.Jid;

/** What {@code xmpp callbridge drain} empties: an instance of a pool, or a whole bridge. */
sealed interface DrainTarget permits DrainedInstance, DrainedBridge {
    String bridge();

    /** Returns the instance's name, or {@link BridgeDrains#WHOLE_BRIDGE}. */
    String instance();

    String description();

    /** Names what could take the new calls, such as "instance of cb1". */
    String kind();

    boolean isConnected();

    boolean isDraining();

    /** Returns whether another host of this kind is connected, and is not drained. */
    boolean hasAlternative();

    boolean canMoveCalls(boolean hasHandover);

    /** Returns the remedy if the calls cannot be moved. */
    String howToMove();

    /** Returns the calls that a stop would affect. */
    Set<Jid> calls();

    /** Describes the running calls in one line. */
    String progress();

    /** Returns the sessions whose participants the cluster hands over itself. */
    Set<String> sessions();

    static String describe(int calls, int participants) {
        return "calls: " + calls + ", participants: " + participants;
    }
}
