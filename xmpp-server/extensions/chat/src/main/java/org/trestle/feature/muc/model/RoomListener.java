package org.trestle.feature.muc.model;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;

/**
 * Receives room events in log order on every node. The methods run on the thread that applies the log and must not
 * block.
 *
 * <p>The parameter {@code isLocal} is true only on the node that hosts the occupant's session. A listener uses it for
 * work that must happen once per cluster. If that node has failed, the other nodes attempt the work, and the first
 * attempt takes effect.
 */
public interface RoomListener {

    /** Called when an occupant has joined or rejoined, after its presence has been broadcast. */
    default void onJoined(BareJid room, Occupant occupant, boolean isLocal) {}

    /** Called when an occupant's presence, role or affiliation has changed. */
    default void onPresenceChanged(BareJid room, Occupant occupant, boolean isLocal) {}

    /** Called when an occupant has left. */
    default void onLeft(BareJid room, Occupant occupant, boolean isLocal) {}

    /**
     * Called when an occupant has been kicked by the occupant with the nickname {@code by}. {@link #onLeft} is also
     * called.
     */
    default void onKicked(BareJid room, Occupant occupant, String by, boolean isLocal) {}

    /**
     * Called for a message in a persistent room, but only on the node that has received it.
     *
     * @param author null for an operator's message, which is reported on another thread
     */
    default void onMessage(BareJid room, @Nullable Occupant author, byte[] content) {}

    /** Called when the subject of a meeting has changed. */
    default void onSubjectChanged(BareJid room) {}

    /** Called when a room has been deleted together with its data. */
    default void onDestroyed(BareJid room) {}
}
