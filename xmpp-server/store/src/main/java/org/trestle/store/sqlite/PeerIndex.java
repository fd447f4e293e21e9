package org.trestle.store.sqlite;

import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;

/**
 * Decides which entries are listed in the index {@code entries_by_peer}. All occupants of a room have the room's bare
 * JID, so that index would only repeat the room's entries, at the cost of one more changed page per room and commit.
 * These entries therefore have the peer 0, which the index omits. Schema version 1 lists them.
 */
final class PeerIndex {
    private PeerIndex() {}

    /** Returns whether the index may lack entries of an archive that have the same bare JID as {@code peer}. */
    static boolean isIncomplete(ArchiveIdentifier archive, String peer) {
        String owner = archive.owner();
        return !archive.name().equals(ArchiveIdentifier.MESSAGES)
                && peer.startsWith(owner)
                && (peer.length() == owner.length() || peer.charAt(owner.length()) == '/');
    }

    /** Returns whether a new entry is omitted. Its address then distinguishes it from an entry without a peer. */
    static boolean omits(ArchiveEntry entry) {
        return entry.peer().indexOf('/') >= 0 && isIncomplete(entry.archive(), entry.peer());
    }
}
