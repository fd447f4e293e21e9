package org.trestle.xmpp.feature.muc;

import org.trestle.xmpp.jid.BareJid;

/**
 * What happens in rooms, in the order of the log, on each node, on the thread that applies it: nothing may block. What is to be
 * done once for all nodes is left to the node that has the session ({@code isHere}); when that one has died, to whoever is first.
 */
public interface RoomListener {

    /** Somebody is in the room now, or wants to be told everything again; the others have been told. */
    default void came(BareJid room, Occupant who, boolean isHere) {}

    /** Somebody says or is something else now. */
    default void changed(BareJid room, Occupant who, boolean isHere) {}

    /** Somebody has left it. */
    default void went(BareJid room, Occupant who, boolean isHere) {}

    /** Somebody was sent away by the one who has this nick; that he {@link #went} is told, too. */
    default void removed(BareJid room, Occupant who, String by, boolean isHere) {}

    /** A meeting has another subject. */
    default void retitled(BareJid room) {}

    /** There is no such room any more, and nothing of what belonged to it. */
    default void ended(BareJid room) {}
}
