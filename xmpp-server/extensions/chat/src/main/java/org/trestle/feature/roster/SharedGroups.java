package org.trestle.feature.roster;

import java.util.List;
import org.trestle.protocol.jid.BareJid;

/** Tells which groups with a shared roster an account belongs to. Thread-safe, and does not block. */
@FunctionalInterface
public interface SharedGroups {
    SharedGroups NONE = account -> List.of();

    /** Receives the changes of the groups in log order, on the thread that applies the log. */
    @FunctionalInterface
    interface Listener {
        void changed(BareJid account, List<SharedGroup> before, List<SharedGroup> after);
    }

    /** Returns the groups of an account, ordered by name. */
    List<SharedGroup> of(BareJid account);
}
