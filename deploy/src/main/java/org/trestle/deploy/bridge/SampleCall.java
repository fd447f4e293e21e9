package org.trestle.deploy.bridge;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A call that guests join, as {@code docs/reference/call-bridges.md} has it: it tells each who is there, and hands on what they say to each
 * other. One thread.
 */
final class SampleCall {
    /** People in one call. */
    static final int MOST = 6;

    /** Guests who may come in and have not yet; the first ones are forgotten. */
    private static final int INVITED = 100;

    private final String jid;
    private final String name;
    private final String passcode;
    private final Set<String> invited = new LinkedHashSet<>();
    private final Map<String, Person> people = new LinkedHashMap<>();

    /**
     * Somebody in the call.
     *
     * @param jid the full address
     * @param presence what the others are shown
     */
    record Person(String jid, String presence) {}

    /** @param passcode empty for a call that is open to all who know its ID */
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

    /** Lets an account in, or gives the condition of RFC 6120 that says why not. */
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

    /** Takes somebody in, back with another session, or what somebody says anew; false when the account was not let in, or nobody else fits in. */
    boolean enter(String full, String presence) {
        String account = account(full);
        boolean isBack = people.containsKey(place(account));
        boolean allowed = isBack || (invited.contains(account) && people.size() < MOST);
        if (allowed) {
            people.put(place(account), new Person(full, presence));
        }
        return allowed;
    }

    /** The place that somebody has left; null when he was not there. */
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

    /** Who is there, by place: the resource of the call's address at which the others reach them. */
    Map<String, Person> people() {
        return people;
    }

    /** The place of somebody who is there; null for others. */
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
