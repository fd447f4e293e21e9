package org.trestle.feature.muc.protocol;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ReadSet;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.HistoryRequest;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.OccupantSnapshot;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEvent.Joined;
import org.trestle.feature.muc.model.RoomEvent.Left;
import org.trestle.feature.muc.model.RoomEvent.PresenceChanged;
import org.trestle.feature.muc.model.RoomEvent.Reason;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.feature.muc.store.BatchedRoomDeleter;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomCreationSettings;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Handles joining a room, presence updates, nickname changes and leaving (XEP-0045 7.2, 7.6, 7.7, 7.14). */
public final class RoomPresenceHandler {
    /** The characters of the names in one batch of departures. A log entry has each several times, in up to three bytes. */
    private static final int MAX_DEPARTURE_BATCH_CHARS = 24 << 10;

    private static final int DEPARTURE_OVERHEAD_CHARS = 100;

    private final RoomStore store;
    private final ReservedNicknames names;
    private final RemoteOccupantLimiter remoteOccupants;
    private final SecureRandom random = new SecureRandom();

    public RoomPresenceHandler(RoomStore store, ReservedNicknames names, RemoteOccupantLimiter remoteOccupants) {
        this.remoteOccupants = remoteOccupants;
        this.store = store;
        this.names = names;
    }

    /**
     * Handles available presence from a joining user or an occupant. Returns null if the sender has been removed from
     * the room, or was in it with an earlier session, but is still sending presence updates.
     *
     * @param number the sequence number of the presence, or 0 if it cannot be resent
     */
    @Nullable
    Change available(LiveRoom live, Presence presence, String session, int number, String nick, long now)
            throws RoomException {
        RoomLimits.presence(presence.payload());
        Element x = presence.child("x", MucElements.NAMESPACE);
        Occupant known = live.occupantOf(session);
        if (known == null && x == null && (live.hasExpelled(session) || isSuccessor(live, presence, nick))) {
            return null;
        }
        RoomEventSourceStanza origin = RoomEventSourceStanza.of(presence, session, number);
        if (known == null) {
            try {
                return join(live, presence, session, origin, nick, x, now);
            } catch (RoomException refused) {
                throw new RoomException(store.rules(live).refusal(live.address(), presence, refused.error()));
            }
        }
        // A change of the room that concerns this occupant also writes the occupant's row.
        ReadSet.tolerateWritesIfContended(Room.TABLE);
        Occupant present = known.with(presenceContent(live, presence));
        if (!nick.equals(known.nick())) {
            return rename(live, known, present.withNickname(nick), origin);
        }
        Change.Builder change = Change.of();
        store.put(change, live, present, known.version());
        if (x != null) {
            // An occupant that sends the MUC element again is rejoining, so send it the room's state again.
            store.publish(change, live, List.of(new Joined(session, List.of(), HistoryRequest.of(x, now))), origin);
        } else if (known.primary()) {
            store.publish(change, live, List.of(new PresenceChanged(nick, List.of(), Reason.NONE)), origin);
        }
        return change.build();
    }

    /** Returns whether a nickname belongs to an ended session of the sender's account, which the sender has yet to replace. */
    private boolean isSuccessor(LiveRoom live, Presence presence, String nick) {
        Occupant held = live.byNickname(nick);
        return held != null
                && held.jid().bare().equals(RoomStanzaDispatcher.from(presence).bare())
                && store.rules(live).awaitsSuccessor(held);
    }

    private byte[] presenceContent(LiveRoom live, Presence presence) {
        return store.rules(live)
                .presence(live.address(), RoomStanzaDispatcher.from(presence), MucElements.sanitizedContent(presence));
    }

    private Change join(
            LiveRoom live,
            Presence presence,
            String session,
            RoomEventSourceStanza origin,
            String nick,
            @Nullable Element x,
            long now)
            throws RoomException {
        Jid from = RoomStanzaDispatcher.from(presence);
        Change.Builder change = Change.of();
        RoomRules rules = store.rules(live);
        RoomException.ifPresent(rules.checkNickname(live.address(), nick, from));
        remoteOccupants.checkJoin(live, from, session);
        checkNickname(live, nick, from);
        Room last = live.room();
        OccupantSnapshot occupants = live.snapshot();
        Room before = store.isAbandoned(live) ? null : last;
        store.limits().checkRooms(live, from, session, before == null);
        List<Integer> codes = List.of();
        Room room;
        if (before == null) {
            RoomException.ifPresent(rules.checkCreation(live.address(), from));
            room = rules.areMeetings()
                    ? withRuleAffiliation(rules, live, newRoom(from, false, RoomConfig.MEETING, last), from)
                    // A client that omits the MUC element gets an unlocked room with the default configuration
                    // (XEP-0045 10.1.2).
                    : newRoomWithDefaults(live, from, x != null, last);
            String subject = rules.subject(live.address());
            if (subject != null) {
                room = room.with(new Room.Subject("", subject(subject), now));
            }
            Change.Builder more = Change.of();
            rules.onCreated(more, live.address(), now);
            if (!rules.areMeetings()) {
                RoomMemoryQuotaCalculator.setCreator(more, live.address(), from);
            }
            store.create(change, live, more.build());
            occupants.requireUnchanged();
            codes = List.of(201);
        } else {
            room = withRuleAffiliation(rules, live, before, from);
            admit(live, room, from, nick, x);
            if (!room.config().persistent() && !occupants.all().isEmpty()) {
                occupants.requireAtLeast(1); // Otherwise the room is abandoned, and this join replaces it.
            }
            if (room.config().membersOnly() && !room.affiliation(from).atLeast(Affiliation.MEMBER)) {
                // A non-member who was admitted by password becomes a member.
                room = room.with(from.bare().toString(), Affiliation.MEMBER);
            }
            Affiliation granted = rules.affiliationOnceAdmitted(live.address(), from);
            if (granted != null && granted != room.affiliation(from)) {
                room = room.with(from.bare().toString(), granted);
            }
        }
        Occupant holder = live.byNickname(nick);
        // Find an old session that this join replaces. A client can reconnect with the same full JID before the room
        // has noticed that its old session ended. For the Jitsi focus, the same bare JID is enough.
        Occupant staleSession = live.sessions(nick).stream()
                .filter(each -> each.jid().equals(from)
                        || (each.jid().bare().equals(from.bare())
                                && (rules.isRequired(from) || rules.awaitsSuccessor(each))))
                .findFirst()
                .orElse(null);
        RoomException.when(
                holder != null && !holder.jid().bare().equals(from.bare()),
                Condition.CONFLICT,
                "this nickname is already in use in this room");
        if (before != null && staleSession == null) {
            store.limits().checkOccupants(live, room, from, session);
        }
        if (!room.equals(before)) {
            store.put(change, live, room);
        }
        // A restarted service gets the nickname's requests at once. The earlier session may belong to another live
        // instance, so it stays as a secondary one.
        Occupant demoted = staleSession == null && rules.isServiceAccount(from) ? holder : null;
        if (demoted != null) {
            store.put(change, live, demoted.primary(false), Change.ABSENT);
        }
        Occupant predecessor = demoted == null ? staleSession : demoted;
        boolean first = predecessor == null ? holder == null : predecessor.primary();
        Role role = holder == null
                ? room.affiliation(from).defaultRole(room.config().moderated())
                : holder.role();
        if (role != Role.MODERATOR) {
            // Each new member rewrites the room, so admitting a whole lobby could keep its joins from committing.
            // The room's maintenance removes an occupant that has been banned meanwhile.
            ReadSet.tolerateWritesIfContended(Room.TABLE);
        }
        store.put(
                change,
                live,
                new Occupant(
                        nick, first, from, session, role, presenceContent(live, presence), 0, store.identityOf(from)),
                predecessor == null || !first ? Change.ABSENT : predecessor.version());
        if (staleSession != null && !first) {
            store.delete(change, live, staleSession);
        }
        store.publish(change, live, List.of(new Joined(session, codes, HistoryRequest.of(x, now))), origin);
        return change.build();
    }

    /**
     * Returns the room with the joining user's affiliation set as the {@link RoomRules} require.
     */
    private static Room withRuleAffiliation(RoomRules rules, LiveRoom live, Room room, Jid from) {
        Affiliation due = rules.affiliation(live.address(), from);
        return due == null || due == room.affiliation(from)
                ? room
                : room.with(from.bare().toString(), due);
    }

    /**
     * Creates a room. If an empty temporary room still exists at this address, {@code last} is that room, and the new
     * room replaces it. Otherwise {@code last} is null.
     */
    private Room newRoom(Jid owner, boolean locked, RoomConfig config, @Nullable Room last) {
        byte[] salt = new byte[16];
        random.nextBytes(salt);
        return new Room(
                config,
                RoomPrivacySettings.DEFAULT,
                Map.of(owner.bare().toString(), Affiliation.OWNER),
                locked,
                HexFormat.of().formatHex(salt),
                null,
                last == null ? Change.ABSENT : last.version());
    }

    private Room newRoomWithDefaults(LiveRoom live, Jid owner, boolean locked, @Nullable Room last)
            throws RoomException {
        RoomCreationSettings.Defaults defaults = store.limits().admitCreation(live, owner);
        RoomConfig config = defaults.config();
        // Anonymous users and guests may store nothing that outlives their session.
        return newRoom(owner, locked, store.limits().isTemporary(owner) ? config.temporary() : config, last)
                .withArchive(defaults.archived());
    }

    /** Refuses a user who may not join (XEP-0045 7.2.5 to 7.2.11). */
    private void admit(LiveRoom live, Room room, Jid from, String nick, @Nullable Element x) throws RoomException {
        Affiliation affiliation = room.affiliation(from);
        RoomConfig config = room.config();
        boolean isAdmin = affiliation.atLeast(Affiliation.ADMIN);
        RoomRules rules = store.rules(live);
        RoomException.when(
                room.locked() && affiliation != Affiliation.OWNER,
                Condition.ITEM_NOT_FOUND,
                "this room is locked until its owner has configured it");
        RoomException.when(affiliation == Affiliation.OUTCAST, Condition.FORBIDDEN, "you are banned from this room");
        Element given = x == null ? null : x.child("password", MucElements.NAMESPACE);
        boolean passwordMatches = given != null && given.text().equals(config.password());
        // If a meeting has both a lobby (members-only) and a password, either one is enough to enter: a user admitted
        // from the lobby needs no password, and a user with the password skips the lobby.
        boolean either = rules.areMeetings()
                && config.membersOnly()
                && !config.password().isEmpty();
        RoomException.when(
                config.membersOnly() && !affiliation.atLeast(Affiliation.MEMBER) && !(either && passwordMatches),
                Condition.REGISTRATION_REQUIRED,
                "only members may join this room");
        RoomException.when(
                !config.password().isEmpty()
                        && affiliation != Affiliation.OWNER
                        && !passwordMatches
                        && !either
                        && !rules.isServiceAccount(from),
                Condition.NOT_AUTHORIZED,
                "the password for this room is missing or wrong");
        if (config.maxOccupants() > 0 && live.byNickname(nick) == null && !isAdmin && !rules.isServiceAccount(from)) {
            OccupantSnapshot occupants = live.snapshot();
            long free = config.maxOccupants()
                    - occupants.all().stream()
                            .filter(each -> each.primary() && !rules.isServiceAccount(each.jid()))
                            .count();
            RoomException.when(free <= 0, Condition.SERVICE_UNAVAILABLE, "this room is full");
            occupants.requireGrowthOfAtMost(free - 1);
        }
    }

    private Change rename(LiveRoom live, Occupant known, Occupant present, RoomEventSourceStanza origin)
            throws RoomException {
        Room room = room(live);
        RoomException.ifPresent(store.rules(live).checkNickname(live.address(), present.nick(), known.jid()));
        checkNickname(live, present.nick(), known.jid());
        RoomException.when(
                store.rules(live).areMeetings(), Condition.NOT_ALLOWED, "nicknames cannot be changed in a meeting");
        Occupant holder = live.byNickname(present.nick());
        RoomException.when(
                holder != null && !holder.jid().bare().equals(known.jid().bare()),
                Condition.CONFLICT,
                "this nickname is already in use in this room");
        Change.Builder change = Change.of();
        boolean nicknameRetained = remove(change, live, known);
        // If another session of the same account already uses the new nickname, this session shares the nickname and
        // takes that session's role, just as when joining (XEP-0045 7.6).
        store.put(
                change, live, holder == null ? present : present.primary(false).with(holder.role()), Change.ABSENT);
        List<RoomEvent> events = new ArrayList<>(departureEvents(
                known, nicknameRetained, room.affiliation(known.jid()), List.of(303), present.nick(), new byte[0]));
        events.add(new PresenceChanged(present.nick(), List.of(), Reason.NONE));
        store.publish(change, live, events, origin);
        return change.build();
    }

    private void checkNickname(LiveRoom live, String nick, Jid user) throws RoomException {
        String visible = ReservedNicknames.visibleForm(nick);
        RoomException.when(visible.isEmpty(), Condition.JID_MALFORMED, "the nickname must contain a visible character");
        OccupantSnapshot occupants = live.snapshot();
        occupants.requireSameLookalikes(visible);
        RoomException.when(
                occupants.all().stream()
                        .anyMatch(each -> !each.nick().equals(nick)
                                && !each.jid().bare().equals(user.bare())
                                && ReservedNicknames.visibleForm(each.nick()).equals(visible)),
                Condition.CONFLICT,
                "this nickname looks too similar to that of another occupant");
        RoomException.when(
                names.isTaken(live.address(), nick, user),
                Condition.CONFLICT,
                "this nickname is reserved by a member of this room; choose another one");
    }

    static Room room(LiveRoom live) throws RoomException {
        return RoomException.ifNull(live.room(), Condition.ITEM_NOT_FOUND, "there is no such room");
    }

    /**
     * Removes an occupant who leaves or is removed. Returns null if the session is not in the room.
     *
     * @param content the content of the unavailable presence
     */
    public @Nullable Change leave(
            LiveRoom live, String session, byte[] content, List<Integer> codes, RoomEventSourceStanza origin) {
        Occupant gone = live.occupantOf(session);
        if (gone == null) {
            return null;
        }
        // A change of the room that concerns this occupant also writes the occupant's row.
        // No other change may delay a departure.
        Room room = live.untrackedRoom();
        Change.Builder change = Change.of();
        boolean nicknameRetained = remove(change, live, gone);
        deleteIfEmptied(change, live, room, 1);
        store.publish(
                change,
                live,
                departureEvents(gone, nicknameRetained, affiliationOf(gone, room), codes, "", content),
                origin);
        return change.build();
    }

    /**
     * Removes as many occupants of a peer whose session has ended as fit into one log entry. They leave together, so that they
     * are not sent each other's departures. Returns null if the peer has no occupant in the room.
     */
    public @Nullable Change leaveAll(LiveRoom live, String peerSession) {
        // A nickname's secondary sessions go first, so that its primary one needs no successor.
        List<Occupant> all = live.occupantsOfPeer(peerSession)
                .sorted(Comparator.comparing(Occupant::primary))
                .toList();
        Room room = live.untrackedRoom();
        Change.Builder change = Change.of();
        List<RoomEvent> events = new ArrayList<>();
        int chars = 0;
        for (Iterator<Occupant> rest = all.iterator(); rest.hasNext() && chars < MAX_DEPARTURE_BATCH_CHARS; ) {
            Occupant gone = rest.next();
            if (!gone.primary() || live.sessions(gone.nick()).stream().allMatch(each -> each.belongsTo(peerSession))) {
                store.delete(change, live, gone);
                events.addAll(
                        departureEvents(gone, !gone.primary(), affiliationOf(gone, room), List.of(), "", new byte[0]));
                chars += DEPARTURE_OVERHEAD_CHARS
                        + live.address().toString().length()
                        + gone.keySuffix().length()
                        + gone.session().length();
            }
        }
        if (events.isEmpty()) {
            // Each remaining occupant passes its nickname on to another peer's session.
            return all.isEmpty()
                    ? null
                    : leave(live, all.get(0).session(), new byte[0], List.of(), RoomEventSourceStanza.NONE);
        }
        deleteIfEmptied(change, live, room, events.size());
        store.publish(change, live, events);
        return change.build();
    }

    private static Affiliation affiliationOf(Occupant occupant, @Nullable Room room) {
        return room == null ? Affiliation.NONE : room.affiliation(occupant.jid());
    }

    /** Deletes a temporary room if this number of departing occupants leaves it empty. */
    private void deleteIfEmptied(Change.Builder change, LiveRoom live, @Nullable Room room, int departures) {
        // A room that is persistent by default is not kept if its owner has left without configuring it.
        if (room != null && (!room.config().persistent() || room.locked())) {
            OccupantSnapshot occupants = live.snapshot();
            if (occupants.all().size() > departures) {
                occupants.requireAtLeast(departures + 1);
            } else if (!store.rules(live).keepsEmptyRoom(live.address())) {
                occupants.requireUnchanged();
                store.delete(change, live, room);
            }
        }
    }

    /**
     * Returns the events for a session that leaves a room or gives up its nickname. If the session was the visible
     * (primary) one and another session shares the nickname, an additional event broadcasts that other session's
     * presence.
     */
    private static List<RoomEvent> departureEvents(
            Occupant gone,
            boolean nicknameRetained,
            Affiliation affiliation,
            List<Integer> codes,
            String renamed,
            byte[] content) {
        Left departureEvents = new Left(gone, nicknameRetained, affiliation, codes, Reason.NONE, renamed, content, "");
        return nicknameRetained && gone.primary()
                ? List.of(departureEvents, new PresenceChanged(gone.nick(), List.of(), Reason.NONE))
                : List.of(departureEvents);
    }

    /**
     * Removes one session from the room. Returns whether another session shares its nickname. If the removed session
     * was the one whose presence the other occupants see (the primary session), the remaining session takes its place.
     */
    private boolean remove(Change.Builder change, LiveRoom live, Occupant gone) {
        Occupant successor = live.sessions(gone.nick()).stream()
                .filter(each -> !each.session().equals(gone.session()))
                .findFirst()
                .orElse(null);
        if (successor == null || !gone.primary()) {
            store.delete(change, live, gone);
        } else {
            store.delete(change, live, successor);
            store.put(change, live, successor.primary(true), gone.version());
        }
        return successor != null;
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
        store.delete(change, live, room);
        OccupantSnapshot occupants = live.snapshot();
        occupants.requireUnchangedUnlessContended();
        BatchedRoomDeleter.evict(change, live.address().toString(), occupants.all(), more.toString());
    }

    public static byte[] subject(String text) {
        return Payload.of(Element.of("subject", Namespaces.CLIENT).text(text).build())
                .bytes();
    }

    /** Returns the unavailable presence for a client that wrongly believes it is in a room (XEP-0045 7.2.1). */
    static Presence gone(FullJid occupant, Jid recipient) {
        Element item = Element.of("item", MucElements.USER)
                .attribute("affiliation", Affiliation.NONE.value())
                .attribute("role", Role.NONE.value())
                .child("reason", "you are not in this room; join it again")
                .build();
        return Presence.of(
                Presence.Type.UNAVAILABLE, occupant, recipient, MucElements.user(item, List.of(110, 307, 333), null));
    }

    static StanzaError notAnOccupant() {
        return StanzaError.of(Condition.NOT_ACCEPTABLE, "you are not in this room");
    }
}
