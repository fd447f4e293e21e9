package org.trestle.feature.roster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;

/**
 * The contacts of one account, in insertion order. A roster also carries the subscription stanzas that belong to its
 * latest change, so that every node can deliver them to the account's clients. Immutable.
 */
final class Roster {

    /**
     * A subscription stanza that is delivered to the account's clients together with a roster change (RFC 6121 3.1.6,
     * 3.2.3, 3.3.3).
     *
     * @param from a bare JID
     */
    record Notice(Presence.Type type, Jid from, SubscriptionStanzaPayload content) {}

    static final Roster EMPTY = new Roster(Map.of(), List.of());

    private final Map<Jid, Contact> contacts;
    private final List<Notice> notices;

    /** Creates a roster. The map is not copied, so the caller must not modify it afterwards. */
    Roster(Map<Jid, Contact> contacts, List<Notice> notices) {
        this.contacts = contacts;
        this.notices = List.copyOf(notices);
    }

    Collection<Contact> contacts() {
        return contacts.values();
    }

    /** Returns the record for a bare JID, which is empty if the JID is unknown. */
    Contact contact(Jid jid) {
        Contact contact = contacts.get(jid);
        return contact == null ? Contact.unknown(jid) : contact;
    }

    List<Notice> notices() {
        return notices;
    }

    /**
     * Returns a roster with the same contacts, but without the subscription stanzas that its latest change attached for
     * delivery to clients.
     */
    Roster withoutNotices() {
        return notices.isEmpty() ? this : new Roster(contacts, List.of());
    }

    Roster with(Contact contact) {
        if (contact.equals(contact(contact.jid()))) {
            return this;
        }
        Map<Jid, Contact> changed = new LinkedHashMap<>(contacts);
        if (contact.isUnknown()) {
            changed.remove(contact.jid());
        } else {
            changed.put(contact.jid(), contact);
        }
        return new Roster(changed, notices);
    }

    Roster with(Notice notice) {
        List<Notice> more = new ArrayList<>(notices);
        more.add(notice);
        return new Roster(contacts, more);
    }

    @SuppressWarnings("ReferenceEquality")
    boolean hasSameContacts(Roster other) {
        return contacts == other.contacts || contacts.equals(other.contacts);
    }

    /** Returns the number of roster items that the account's clients see. */
    int items() {
        return (int) contacts.values().stream().filter(Contact::listed).count();
    }

    /** Returns the number of pending inbound subscription requests. */
    int requests() {
        return (int) contacts.values().stream()
                .filter(contact -> contact.state().in())
                .count();
    }
}
