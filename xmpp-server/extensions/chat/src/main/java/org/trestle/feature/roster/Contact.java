package org.trestle.feature.roster;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;

/**
 * An account's record of one contact.
 *
 * @param jid a bare JID
 * @param listed whether the contact is a roster item (RFC 6121 2.1.2); false for a contact that has only sent a
 *     subscription request
 * @param approved whether the contact's subscription request is pre-approved (RFC 6121 3.4)
 * @param request the content of the contact's pending subscription request, or null if there is none
 */
record Contact(
        Jid jid,
        boolean listed,
        @Nullable String name,
        List<String> groups,
        SubscriptionState state,
        boolean approved,
        @Nullable SubscriptionStanzaPayload request) {

    Contact {
        groups = List.copyOf(groups);
    }

    /** Returns an empty contact record for a JID that is not in the roster and has no subscription state. */
    static Contact unknown(Jid jid) {
        return new Contact(jid, false, null, List.of(), SubscriptionState.NONE, false, null);
    }

    /** Returns whether the record is empty and need not be stored. */
    boolean isUnknown() {
        return !listed && state == SubscriptionState.NONE;
    }

    /** Returns a copy of this contact that is listed in the roster, with the given name and groups. */
    Contact listed(@Nullable String newName, List<String> newGroups) {
        return new Contact(jid, true, newName, newGroups, state, approved, request);
    }

    /**
     * Returns this contact if it is listed in the roster, and otherwise a copy that is listed without a name or groups.
     */
    Contact inRoster() {
        return listed ? this : listed(null, List.of());
    }

    Contact with(SubscriptionState next) {
        return next == state
                ? this
                : new Contact(jid, listed, name, groups, next, approved, next.in() ? request : null);
    }

    Contact approved(boolean now) {
        return now == approved ? this : new Contact(jid, listed, name, groups, state, now, request);
    }

    Contact withRequest(SubscriptionStanzaPayload content) {
        return new Contact(jid, listed, name, groups, state.withIn(true), approved, content);
    }

    /**
     * Returns the {@code item} element (RFC 6121 2.1.2), or the element for its removal (2.5) if the contact is not in
     * the roster.
     */
    Element item() {
        Element.Builder item = Element.of("item", RosterFeature.NAMESPACE).attribute("jid", jid.toString());
        if (!listed) {
            return item.attribute("subscription", "remove").build();
        }
        item.attribute("name", name)
                .attribute("approved", approved ? "true" : null)
                .attribute("ask", state.out() ? "subscribe" : null)
                .attribute("subscription", state.subscription());
        groups.forEach(group -> item.child("group", group));
        return item.build();
    }
}
