package org.trestle.feature.roster;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;

/**
 * A planned change to the rosters of an account and one of its contacts.
 *
 * @param acting the new roster of the account that requests the change
 * @param other the new roster of the contact, if the contact is a local account
 * @param otherFirst whether the contact's clients are notified before those of the acting account
 * @param onward the stanzas to route to non-local contacts after the commit
 * @param refusal the error if the change is refused, or null
 * @param also further writes, which are committed together with the rosters
 */
record RosterUpdate(
        Roster acting,
        Roster other,
        boolean otherFirst,
        List<Presence> onward,
        @Nullable StanzaError refusal,
        Change also) {
    private static final Change NOTHING = Change.of().build();

    RosterUpdate {
        onward = List.copyOf(onward);
    }

    RosterUpdate(
            Roster acting, Roster other, boolean otherFirst, List<Presence> onward, @Nullable StanzaError refusal) {
        this(acting, other, otherFirst, onward, refusal, NOTHING);
    }

    static RosterUpdate of(Roster acting, Roster other) {
        return new RosterUpdate(acting, other, false, List.of(), null);
    }

    static RosterUpdate refused(StanzaError error) {
        return new RosterUpdate(Roster.EMPTY, Roster.EMPTY, false, List.of(), error);
    }
}
