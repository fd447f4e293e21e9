package org.trestle.deploy.bridge;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A call that guests join, as described in {@code docs/reference/call-bridges.md}. It sends each participant the
 * presence of the others and forwards stanzas between them. Not thread-safe.
 */
final class SampleCall {
    /** The maximum number of participants in a call. */
    static final int MOST = 6;

    /** The maximum number of remembered invitations. The oldest one is dropped first. */
    private static final int INVITED = 100;

    private final String jid;
    private final String name;
    private final String passcode;
    private final Set<String> invited = new LinkedHashSet<>();
    private final Map<String, Person> people = new LinkedHashMap<>();

    /**
     * A participant.
     *
     * @param jid the full JID
     * @param presence the presence content that the other participants receive
     */
    record Person(String jid, String presence) {}

    /** @param passcode empty for a call that is open to anyone who knows its ID */
    SampleCall(String jid, String name, String passcode) {
        this.jid = jid;
        this.name = name;
        this.passcode = passcode;
    }

    String jid() {
        return jid;
    }

    String name() {
        return name;
    }

    /** Invites an account. Returns null on success, or the stanza error condition (RFC 6120). */
    @Nullable
    String invite(String guest, @Nullable String typed) {
        if (!passcode.isEmpty() && !passcode.equals(typed)) {
            return "not-authorized";
        }
        if (people.size() >= MOST) {
            return "resource-constraint";
        }
        invited.add(guest);
        if (invited.size() > INVITED) {
            invited.remove(invited.iterator().next());
        }
        return null;
    }

    /**
     * Adds a participant, or updates the session or presence of an existing one. Returns false if the account was not
     * invited or the call is full.
     */
    boolean enter(String full, String presence) {
        String account = account(full);
        boolean isBack = people.containsKey(place(account));
        boolean allowed = isBack || (invited.contains(account) && people.size() < MOST);
        if (allowed) {
            people.put(place(account), new Person(full, presence));
        }
        return allowed;
    }

    /** Removes a participant and returns its nickname, or null if the JID was not in the call. */
    @Nullable
    String leave(String full) {
        String place = place(account(full));
        Person person = people.get(place);
        if (person == null || !person.jid.equals(full)) {
            return null;
        }
        people.remove(place);
        return place;
    }

    /** Returns the participants by nickname, which is the resource of the call's JID at which the others reach them. */
    Map<String, Person> people() {
        return people;
    }

    /** Returns the nickname of a participant, or null if the JID is not in the call. */
    @Nullable
    String placeOf(String full) {
        Person person = people.get(place(account(full)));
        return person != null && person.jid.equals(full) ? place(account(full)) : null;
    }

    private static String account(String full) {
        int slash = full.indexOf('/');
        return slash < 0 ? full : full.substring(0, slash);
    }

    private static String place(String account) {
        return account.substring(0, Math.max(0, account.indexOf('@')));
    }
}
