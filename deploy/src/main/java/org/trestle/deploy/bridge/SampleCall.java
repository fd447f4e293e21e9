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
    static final int MAX_PARTICIPANTS = 6;

    /** The maximum number of remembered invitations. The oldest one is dropped first. */
    private static final int MAX_INVITATIONS = 100;

    private final String jid;
    private final String name;
    private final String passcode;
    private final Set<String> invited = new LinkedHashSet<>();
    private final Map<String, Participant> participants = new LinkedHashMap<>();

    /**
     * A participant.
     *
     * @param jid the full JID
     * @param presence the presence content that the other participants receive
     */
    record Participant(String jid, String presence) {}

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
        if (participants.size() >= MAX_PARTICIPANTS) {
            return "resource-constraint";
        }
        invited.add(guest);
        if (invited.size() > MAX_INVITATIONS) {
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
        boolean isBack = participants.containsKey(nickname(account));
        boolean allowed = isBack || (invited.contains(account) && participants.size() < MAX_PARTICIPANTS);
        if (allowed) {
            participants.put(nickname(account), new Participant(full, presence));
        }
        return allowed;
    }

    /** Removes a participant and returns its nickname, or null if the JID was not in the call. */
    @Nullable
    String leave(String full) {
        String nickname = nickname(account(full));
        Participant person = participants.get(nickname);
        if (person == null || !person.jid.equals(full)) {
            return null;
        }
        participants.remove(nickname);
        return nickname;
    }

    /** Returns the participants by nickname, which is the resource of the call's JID at which the others reach them. */
    Map<String, Participant> participants() {
        return participants;
    }

    /** Returns the nickname of a participant, or null if the JID is not in the call. */
    @Nullable
    String nicknameOf(String full) {
        Participant person = participants.get(nickname(account(full)));
        return person != null && person.jid.equals(full) ? nickname(account(full)) : null;
    }

    private static String account(String full) {
        int slash = full.indexOf('/');
        return slash < 0 ? full : full.substring(0, slash);
    }

    private static String nickname(String account) {
        return account.substring(0, Math.max(0, account.indexOf('@')));
    }
}
