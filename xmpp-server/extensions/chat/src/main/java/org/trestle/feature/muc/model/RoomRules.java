package org.trestle.feature.muc.model;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * The ways in which the rooms of a service, such as Jitsi meetings, differ from plain XEP-0045. The methods may be
 * called on any thread, including the one that applies the log, and must not block.
 *
 * <p>If a method's result is used to build a change of the room, the result must be computed from the replicated state.
 * The method is called again if that change conflicts with a concurrent one.
 */
public interface RoomRules {
    /** Plain XEP-0045 behavior. */
    RoomRules DEFAULT = new RoomRules() {};

    /**
     * Returns whether these rooms are meetings. A meeting room is unlocked from the start, non-anonymous and unlisted,
     * and only its occupants may query it. It is deleted with its history when the last occupant leaves.
     */
    default boolean areMeetings() {
        return false;
    }

    /** Returns the error if the user may not create the room, and otherwise null. */
    default @Nullable StanzaError checkCreation(BareJid room, Jid creator) {
        return null;
    }

    /**
     * Called while the change that creates a room is being built. The rules may add writes to their own tables, whose
     * names start with {@code of-room.}, to that change.
     */
    default void onCreated(Change.Builder change, BareJid room, long now) {}

    /** Returns the initial subject of a new room, or null if there is none. */
    default @Nullable String subject(BareJid room) {
        return null;
    }

    /** Returns whether an empty room is kept because users are expected to return. */
    default boolean keepsEmptyRoom(BareJid room) {
        return false;
    }

    /** Returns the error if the user may not use this nickname, and otherwise null. */
    default @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
        return null;
    }

    /**
     * Returns whether the user is a service account, which needs no password and does not count towards the occupant limit.
     */
    default boolean isServiceAccount(Jid user) {
        return false;
    }

    /** Returns whether the meeting depends on this user, so that no occupant may kick or demote it. */
    default boolean isRequired(Jid user) {
        return false;
    }

    /**
     * Called when an occupant's session goes offline without having left the room. If the result is true, the occupant stays
     * so that another session can replace it unnoticed. The call is then repeated every few seconds from the session's end.
     */
    default boolean holdForSuccessor(Occupant occupant) {
        return false;
    }

    /**
     * Returns whether an occupant's session has ended, and only a join may replace it. The next session usually has the same JID, but is
     * a stranger to the room until then.
     */
    default boolean awaitsSuccessor(Occupant occupant) {
        return false;
    }

    /** Returns the affiliation that the user gets after passing the room's lobby, password and bans, or null for no change. */
    default @Nullable Affiliation affiliationOnceAdmitted(BareJid room, Jid user) {
        return null;
    }

    /** Called when {@code by} makes the user with this bare JID a moderator. The rules may add writes to {@code change}. */
    default void onPromoted(Change.Builder change, BareJid room, Jid by, String promoted) {}

    /** Returns the affiliation that replaces the stored one before the user's join is checked, or null to keep that one. */
    default @Nullable Affiliation affiliation(BareJid room, Jid user) {
        return null;
    }

    /**
     * Returns whether the rules now deny the user a moderator's rights. The stored role and affiliation are those of the last join, and
     * the user may have lost them in the main room of a meeting since.
     */
    default boolean deniesModeration(BareJid room, Jid user) {
        Affiliation current = affiliation(room, user);
        return current != null && !current.atLeast(Affiliation.ADMIN);
    }

    /** Returns the occupant with the role by which its requests are judged. */
    default Occupant withCurrentRole(BareJid room, Occupant occupant) {
        return occupant.role() == Role.MODERATOR && deniesModeration(room, occupant.jid())
                ? occupant.with(Role.PARTICIPANT)
                : occupant;
    }

    /**
     * Lets the rules replace the error with which a join is refused, for example to redirect the user to a lobby.
     * Returns the error to send.
     */
    default StanzaError refusal(BareJid room, Presence newcomer, StanzaError error) {
        return error;
    }

    /**
     * Returns the content of a message or presence that was sent to a room, after removing the elements that only the
     * server may send under these rules.
     */
    default Payload withoutReserved(Stanza stanza) {
        return stanza.content();
    }

    /** Returns the content of an occupant's presence with the elements that the server adds. */
    default byte[] presence(BareJid room, Jid user, byte[] original) {
        return original;
    }

    /** Returns the elements that are added only to the occupant's self-presence. */
    default List<Element> selfPresence(BareJid room, Occupant user) {
        return List.of();
    }

    /** Returns the part of an occupant's stored presence that the other occupants receive. */
    default byte[] presenceForOthers(byte[] stored) {
        return stored;
    }

    /** Returns the error if the occupant may not send this groupchat message, and otherwise null. */
    default @Nullable StanzaError checkMessage(BareJid room, Occupant user, Message message) {
        return null;
    }

    /** Returns a request that has passed {@link #checkRequest} in the form in which it is forwarded. */
    default Iq request(BareJid room, Occupant user, Iq original) {
        return original;
    }

    /** Returns the error if the occupant may not send this request to another occupant, and otherwise null. */
    default @Nullable StanzaError checkRequest(BareJid room, Occupant user, Iq request) {
        return null;
    }

    /** Returns whether the room answers a request with an empty result, instead of forwarding it. */
    default boolean confirmsRequest(BareJid room, Occupant sender, Occupant receiver, Iq request) {
        return false;
    }

    /** Called when a request is forwarded between occupants. Returns the stanzas that the server sends ahead of it. */
    default List<Stanza> beforeRequest(BareJid room, Occupant sender, Occupant receiver, Iq request) {
        return List.of();
    }

    /** Returns an occupant's groupchat message with the elements that the server adds. */
    default Message message(Occupant user, Message original) {
        return original;
    }

    /** Returns whether {@code receiver} gets any stanzas of {@code other}. */
    default boolean sees(BareJid room, Jid receiver, Jid other) {
        return true;
    }

    /** Returns whether {@code receiver} also gets the presence and the real JID of {@code other}. */
    default boolean seesPresence(BareJid room, Jid receiver, Jid other) {
        return sees(room, receiver, other);
    }

    /** Returns whether the presence that {@code receiver} gets includes the available one, and not only the departure. */
    default boolean seesAvailablePresence(BareJid room, Jid receiver, Jid other) {
        return seesPresence(room, receiver, other);
    }

    /**
     * Called when members-only is turned on or off; the rules may add writes to {@code change}. The returned elements
     * are broadcast in the name of the occupant who changed the setting.
     */
    default List<Element> onMembersOnlyChanged(Change.Builder change, BareJid room, boolean membersOnly) {
        return List.of();
    }

    /** Returns the elements that are broadcast in the inviter's name when this user is invited. */
    default List<Element> onInvited(BareJid room, Jid invitee) {
        return List.of();
    }

    /**
     * Returns additional fields, such as {@code muc#roominfo_meetingId}, for the room's service discovery information
     * and its configuration form.
     */
    default Map<String, String> fields(BareJid room) {
        return Map.of();
    }

    /**
     * Returns whether this room's meeting has a lobby; for a breakout room, the main room decides. If so, this room
     * advertises itself as members-only.
     */
    default boolean hasLobby(BareJid room) {
        return false;
    }

    /** Returns additional features that the service advertises. */
    default List<String> features() {
        return List.of();
    }

    /** Handles a message to the service itself. Returns false if the service does not accept it. */
    default boolean handleServiceMessage(Message message, ConnectedPeer sender) {
        return false;
    }

    /**
     * Returns the stanzas that a joining occupant receives before its self-presence. Called on each node that builds
     * stanzas for the occupant, such as the node that hosts its session and that node's standby.
     */
    default List<Stanza> joinStanzas(BareJid room, Occupant newcomer) {
        return List.of();
    }
}
