package org.trestle.xmpp.feature.muc;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.xml.Element;

/**
 * In what the rooms of a service differ from others. Any thread, and some of it on the one that applies the log: nothing may block.
 * What is asked for a change must follow from the replicated state, and is asked again when somebody else was faster.
 */
public interface RoomRules {
    /** XEP-0045 as it is. */
    RoomRules USUAL = new RoomRules() {};

    /**
     * Whether its rooms are for one meeting each: open at once, everybody sees who the others are, nobody finds them in a list or
     * learns of them from outside, and they end with the last occupant, and all that was said with them.
     */
    default boolean areMeetings() {
        return false;
    }

    /** Why this one cannot begin a room; null when he can. */
    default @Nullable StanzaError founding(BareJid room, Jid founder) {
        return null;
    }

    /** A room begins with this change: what else there is to write down, in tables {@link Rooms#BELONGINGS}. */
    default void founded(Change.Builder change, BareJid room, long now) {}

    /** What a new room is about; null when nobody has said so. */
    default @Nullable String subject(BareJid room) {
        return null;
    }

    /** Whether a room waits for people who come back, though nobody is in it. */
    default boolean isAwaited(BareJid room) {
        return false;
    }

    /** Why nobody but others can have this name in a room; null when he can. */
    default @Nullable StanzaError naming(BareJid room, String nick, Jid who) {
        return null;
    }

    /** Whether he owns each room, needs no password, and takes nobody's place. */
    default boolean isHelper(Jid who) {
        return false;
    }

    /** Whether nobody in a room can send him away or take his powers: without him there is no meeting. */
    default boolean isNeeded(Jid who) {
        return false;
    }

    /** As what somebody comes in; null when that is up to the room. */
    default @Nullable Affiliation affiliation(BareJid room, Jid who) {
        return null;
    }

    /** What a newcomer is told who does not get in for this reason. */
    default StanzaError refusal(BareJid room, Presence newcomer, StanzaError why) {
        return why;
    }

    /** Returns the content of a message or presence for a room without the elements that these rules reserve for the server. */
    default Payload withoutReserved(Stanza stanza) {
        return stanza.content();
    }

    /** Returns the content of an occupant's presence with the elements that the server adds. */
    default byte[] presence(BareJid room, Jid who, byte[] said) {
        return said;
    }

    /** What only he himself reads in his presence. */
    default List<Element> ownPresence(Occupant who) {
        return List.of();
    }

    /** Why he cannot ask this of another occupant; null when he can. */
    default @Nullable StanzaError asking(BareJid room, Occupant who, Iq request) {
        return null;
    }

    /** What somebody says to all, and what the server adds. */
    default Message message(Occupant who, Message said) {
        return said;
    }

    /** Whether one of them is told of the other's presence, and of what he says. */
    default boolean sees(BareJid room, Jid receiver, Jid other) {
        return true;
    }

    /**
     * With this change only members get in, or everybody again: what else there is to write down. What is returned is said to all by
     * the one who did it.
     */
    default List<Element> configured(Change.Builder change, BareJid room, boolean membersOnly) {
        return List.of();
    }

    /** What somebody says to all by inviting this one. */
    default List<Element> invited(BareJid room, Jid whom) {
        return List.of();
    }

    /** What else a room says of itself, also to its owners in its form: names such as {@code muc#roominfo_meetingId}. */
    default Map<String, String> fields(BareJid room) {
        return Map.of();
    }

    /** Whether people wait before they get into the room that this one belongs to: it says so of itself, too. */
    default boolean isBehindDoor(BareJid room) {
        return false;
    }

    /** What else the service says it can do. */
    default List<String> features() {
        return List.of();
    }

    /** Takes a message to the service itself; false when it takes none. */
    default boolean takes(Message message, Endpoint sender) {
        return false;
    }

    /** What a newcomer reads before he sees himself in the room; asked on his session's node. */
    default List<Stanza> greeting(BareJid room, Occupant newcomer) {
        return List.of();
    }
}
