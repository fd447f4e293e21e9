package org.trestle.xmpp.feature.muc.protocol;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.HistoryRequest;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Muc;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Origin;
import org.trestle.xmpp.feature.muc.model.Privacy;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.model.Role;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomConfig;
import org.trestle.xmpp.feature.muc.model.RoomEvent;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Came;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Changed;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Reason;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Went;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomLimits;
import org.trestle.xmpp.feature.muc.store.RoomNames;
import org.trestle.xmpp.feature.muc.store.RoomRemoval;
import org.trestle.xmpp.feature.muc.store.RoomTariff;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/** Handles joining a room, presence updates, nickname changes and leaving (XEP-0045 7.2, 7.6, 7.7, 7.14). */
public final class RoomEntry {
    private final RoomBook book;
    private final RoomNames names;
    private final SecureRandom random = new SecureRandom();

    public RoomEntry(RoomBook book, RoomNames names) {
        this.book = book;
        this.names = names;
    }

    /**
     * Handles available presence from a joining user or an occupant. Returns null if the sender was removed from the
     * room and has not noticed.
     */
    @Nullable
    Change available(LiveRoom live, Presence presence, String session, String nick, long now) throws Refused {
        RoomLimits.presence(presence.payload());
        Element x = presence.child("x", Muc.NAMESPACE);
        Occupant known = live.with(session);
        if (known == null && x == null && live.hasExpelled(session)) {
            return null;
        }
        if (known == null) {
            try {
                return enter(live, presence, session, nick, x, now);
            } catch (Refused refused) {
                throw new Refused(book.rules(live).refusal(live.address(), presence, refused.error()));
            }
        }
        Occupant present = known.with(said(live, presence));
        Origin origin = Origin.of(presence, session);
        if (!nick.equals(known.nick())) {
            return rename(live, known, present.called(nick), origin);
        }
        Change.Builder change = Change.of();
        book.put(change, live, present, known.version());
        if (x != null) { // The client is rejoining to resynchronize.
            book.tell(change, live, List.of(new Came(session, List.of(), HistoryRequest.of(x, now))), origin);
        } else if (known.first()) {
            book.tell(change, live, List.of(new Changed(nick, List.of(), Reason.NONE)), origin);
        }
        return change.build();
    }

    private byte[] said(LiveRoom live, Presence presence) {
        return book.rules(live).presence(live.address(), RoomRequests.from(presence), Muc.cleaned(presence));
    }

    private Change enter(LiveRoom live, Presence presence, String session, String nick, @Nullable Element x, long now)
            throws Refused {
        Jid from = RoomRequests.from(presence);
        Change.Builder change = Change.of();
        RoomRules rules = book.rules(live);
        Refused.because(rules.naming(live.address(), nick, from));
        free(live, nick, from);
        Room last = live.room();
        Room before = book.isLeftOver(live) ? null : last;
        book.limits().checkRooms(live, from, session, before == null);
        List<Integer> codes = List.of();
        Room room;
        if (before == null) {
            Refused.because(rules.founding(live.address(), from));
            room = rules.areMeetings()
                    ? as(rules, live, founded(from, false, RoomConfig.MEETING, last), from)
                    // A client that omits the MUC element gets an unlocked room with the default configuration
                    // (XEP-0045 10.1.2).
                    : founded(from, x != null, RoomConfig.DEFAULT, last);
            String subject = rules.subject(live.address());
            if (subject != null) {
                room = room.with(new Room.Subject("", subject(subject), now));
            }
            Change.Builder more = Change.of();
            rules.founded(more, live.address(), now);
            if (!rules.areMeetings()) {
                RoomTariff.setCreator(more, live.address(), from);
            }
            book.founded(change, live, more.build());
            codes = List.of(201);
        } else {
            room = as(rules, live, before, from);
            admit(live, room, from, nick, x);
            if (room.config().membersOnly() && !room.affiliation(from).atLeast(Affiliation.MEMBER)) {
                room = room.with(from.bare().toString(), Affiliation.MEMBER); // Admitted by the password.
            }
        }
        Occupant namesake = live.called(nick);
        // A client that returns before its old session is known to have ended replaces that session. A service account
        // replaces a session with any resource.
        Occupant ghost = live.sessions(nick).stream()
                .filter(each -> each.jid().equals(from)
                        || (rules.isHelper(from) && each.jid().bare().equals(from.bare())))
                .findFirst()
                .orElse(null);
        Refused.when(
                namesake != null && !namesake.jid().bare().equals(from.bare()),
                Condition.CONFLICT,
                "this nickname is already in use in this room");
        // Rewriting the room's row makes concurrent joins conflict, and the loser checks the limit again.
        boolean contended = before != null && ghost == null && book.limits().checkOccupants(live, room, from);
        if (contended || !room.equals(before)) {
            book.put(change, live, room);
        }
        boolean first = ghost == null ? namesake == null : ghost.first();
        Role role =
                namesake == null ? room.affiliation(from).entersAs(room.config().moderated()) : namesake.role();
        book.put(
                change,
                live,
                new Occupant(nick, first, from, session, role, said(live, presence), 0),
                ghost == null || !first ? Change.ABSENT : ghost.version());
        if (ghost != null && !first) {
            book.delete(change, live, ghost);
        }
        book.tell(
                change,
                live,
                List.of(new Came(session, codes, HistoryRequest.of(x, now))),
                Origin.of(presence, session));
        return change.build();
    }

    /** Returns the room with the affiliation that the rules assign to the joining user. */
    private static Room as(RoomRules rules, LiveRoom live, Room room, Jid from) {
        Affiliation due = rules.isHelper(from) ? Affiliation.OWNER : rules.affiliation(live.address(), from);
        return due == null || due == room.affiliation(from)
                ? room
                : room.with(from.bare().toString(), due);
    }

    /** Creates a room. {@code last} is the empty temporary room at this address that it replaces, if any. */
    private Room founded(Jid owner, boolean locked, RoomConfig config, @Nullable Room last) {
        byte[] salt = new byte[16];
        random.nextBytes(salt);
        return new Room(
                config,
                Privacy.DEFAULT,
                Map.of(owner.bare().toString(), Affiliation.OWNER),
                locked,
                HexFormat.of().formatHex(salt),
                null,
                last == null ? Change.ABSENT : last.version());
    }

    /** Refuses a user who may not join (XEP-0045 7.2.5 to 7.2.11). */
    private void admit(LiveRoom live, Room room, Jid from, String nick, @Nullable Element x) throws Refused {
        Affiliation affiliation = room.affiliation(from);
        RoomConfig config = room.config();
        boolean runs = affiliation.atLeast(Affiliation.ADMIN);
        RoomRules rules = book.rules(live);
        Refused.when(
                room.locked() && affiliation != Affiliation.OWNER,
                Condition.ITEM_NOT_FOUND,
                "this room is locked until its owner has configured it");
        Refused.when(affiliation == Affiliation.OUTCAST, Condition.FORBIDDEN, "you are banned from this room");
        Element given = x == null ? null : x.child("password", Muc.NAMESPACE);
        boolean knows = given != null && given.text().equals(config.password());
        // A meeting has two ways in: an admitted user needs no password, and a user with the password skips the lobby.
        boolean either = rules.areMeetings()
                && config.membersOnly()
                && !config.password().isEmpty();
        Refused.when(
                config.membersOnly() && !affiliation.atLeast(Affiliation.MEMBER) && !(either && knows),
                Condition.REGISTRATION_REQUIRED,
                "only members may join this room");
        Refused.when(
                !config.password().isEmpty() && affiliation != Affiliation.OWNER && !knows && !either,
                Condition.NOT_AUTHORIZED,
                "the password for this room is missing or wrong");
        Refused.when(
                config.most() > 0
                        && live.called(nick) == null
                        && live.names().stream()
                                        .filter(each -> !rules.isHelper(each.jid()))
                                        .count()
                                >= config.most()
                        && !runs,
                Condition.SERVICE_UNAVAILABLE,
                "this room is full");
    }

    private Change rename(LiveRoom live, Occupant known, Occupant present, Origin origin) throws Refused {
        Room room = room(live);
        Refused.because(book.rules(live).naming(live.address(), present.nick(), known.jid()));
        free(live, present.nick(), known.jid());
        Refused.when(book.rules(live).areMeetings(), Condition.NOT_ALLOWED, "nicknames cannot be changed in a meeting");
        Refused.when(
                live.called(present.nick()) != null,
                Condition.CONFLICT,
                "this nickname is already in use in this room");
        Change.Builder change = Change.of();
        boolean still = remove(change, live, known);
        book.put(change, live, present, Change.ABSENT);
        List<RoomEvent> events = new ArrayList<>(
                went(known, still, room.affiliation(known.jid()), List.of(303), present.nick(), new byte[0]));
        events.add(new Changed(present.nick(), List.of(), Reason.NONE));
        book.tell(change, live, events, origin);
        return change.build();
    }

    private void free(LiveRoom live, String nick, Jid who) throws Refused {
        String seen = RoomNames.seen(nick);
        Refused.when(seen.isEmpty(), Condition.JID_MALFORMED, "the nickname must contain a visible character");
        Refused.when(
                live.occupants().stream()
                        .anyMatch(each -> !each.nick().equals(nick)
                                && !each.jid().bare().equals(who.bare())
                                && RoomNames.seen(each.nick()).equals(seen)),
                Condition.CONFLICT,
                "this nickname looks too similar to that of another occupant");
        Refused.when(
                names.isTaken(live.address(), nick, who),
                Condition.CONFLICT,
                "this nickname is reserved by a member of this room; choose another one");
    }

    static Room room(LiveRoom live) throws Refused {
        return Refused.without(live.room(), Condition.ITEM_NOT_FOUND, "there is no such room");
    }

    /**
     * Removes an occupant who leaves or is removed. Returns null if the session is not in the room.
     *
     * @param content the content of the unavailable presence
     */
    public @Nullable Change leave(LiveRoom live, String session, byte[] content, List<Integer> codes, Origin origin) {
        Occupant gone = live.with(session);
        if (gone == null) {
            return null;
        }
        Room room = live.room();
        Change.Builder change = Change.of();
        boolean still = remove(change, live, gone);
        if (room != null
                && !room.config().persistent()
                && live.occupants().size() == 1
                && !book.rules(live).isAwaited(live.address())) {
            book.delete(change, live, room);
        }
        Affiliation affiliation = room == null ? Affiliation.NONE : room.affiliation(gone.jid());
        book.tell(change, live, went(gone, still, affiliation, codes, "", content), origin);
        return change.build();
    }

    /**
     * Returns the events of a departure. If another session keeps the nickname, its presence is broadcast from now on.
     */
    private static List<RoomEvent> went(
            Occupant gone,
            boolean still,
            Affiliation affiliation,
            List<Integer> codes,
            String renamed,
            byte[] content) {
        Went went = new Went(gone, still, affiliation, codes, Reason.NONE, renamed, content, "");
        return still && gone.first() ? List.of(went, new Changed(gone.nick(), List.of(), Reason.NONE)) : List.of(went);
    }

    /**
     * Deletes a session. Returns whether another session keeps the nickname; that session then becomes the primary one
     * if necessary.
     */
    private boolean remove(Change.Builder change, LiveRoom live, Occupant gone) {
        Occupant heir = live.sessions(gone.nick()).stream()
                .filter(each -> !each.session().equals(gone.session()))
                .findFirst()
                .orElse(null);
        if (heir == null || !gone.first()) {
            book.delete(change, live, gone);
        } else {
            book.delete(change, live, heir);
            book.put(change, live, heir.first(true), gone.version());
        }
        return heir != null;
    }

    /**
     * Destroys the room and removes all occupants (XEP-0045 10.9). {@code more} is the {@code destroy} element, which
     * may name an alternate room.
     */
    public Change destroy(LiveRoom live, Room room, Element more) {
        Change.Builder change = Change.of();
        destroy(change, live, room, more);
        return change.build();
    }

    public void destroy(Change.Builder change, LiveRoom live, Room room, Element more) {
        book.delete(change, live, room);
        RoomRemoval.evict(change, live.address().toString(), live.occupants(), more.toString());
    }

    public static byte[] subject(String text) {
        return Payload.of(Element.of("subject", Namespaces.CLIENT).text(text).build())
                .bytes();
    }

    /** Returns the unavailable presence for a client that wrongly believes it is in a room (XEP-0045 7.2.1). */
    static Presence gone(FullJid as, Jid whom) {
        Element item = Element.of("item", Muc.USER)
                .attribute("affiliation", Affiliation.NONE.word())
                .attribute("role", Role.NONE.word())
                .child("reason", "you are not in this room; join it again")
                .build();
        return Presence.of(Presence.Type.UNAVAILABLE, as, whom, Muc.user(item, List.of(110, 307, 333), null));
    }

    static StanzaError notHere() {
        return StanzaError.of(Condition.NOT_ACCEPTABLE, "you are not in this room");
    }
}
