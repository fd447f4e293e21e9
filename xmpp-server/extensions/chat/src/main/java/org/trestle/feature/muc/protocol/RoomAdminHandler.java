package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.OccupantSnapshot;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEvent.Left;
import org.trestle.feature.muc.model.RoomEvent.PresenceChanged;
import org.trestle.feature.muc.model.RoomEvent.Reason;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.BanReasonStore;
import org.trestle.feature.muc.store.ReservedNicknames;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Handles requests that list or change roles and affiliations, and applies the consequences to the occupants (XEP-0045
 * 8, 9, 10).
 */
final class RoomAdminHandler {
    private final RoomStore store;
    private final InviteAndAffiliationMessages notices;
    private final ReservedNicknames names;
    private final BanReasonStore banReasons;

    RoomAdminHandler(
            RoomStore store, InviteAndAffiliationMessages notices, ReservedNicknames names, BanReasonStore banReasons) {
        this.store = store;
        this.notices = notices;
        this.names = names;
        this.banReasons = banReasons;
    }

    /** Answers a request for the list of users that have a given role or affiliation. */
    Element list(LiveRoom live, Element query, Jid requester, String session) throws RoomException {
        Room room = RoomPresenceHandler.room(live);
        Element wanted = RoomException.ifNull(
                query.child("item", MucElements.ADMIN),
                Condition.BAD_REQUEST,
                "the request must contain an item with a role or an affiliation");
        Affiliation of = Affiliation.of(wanted.attribute("affiliation"));
        Role as = Role.of(wanted.attribute("role"));
        Affiliation own = room.affiliation(requester);
        Occupant here = live.occupantOf(session);
        Element.Builder answer = Element.of("query", MucElements.ADMIN);
        if (of != null) {
            // In a non-anonymous room, occupants and members may also retrieve the affiliation lists (XEP-0045 9.5,
            // 10.5, 10.8).
            boolean open = room.config().nonAnonymous() && (here != null || own == Affiliation.MEMBER);
            boolean lists = own != Affiliation.OUTCAST
                    && room.privacy().listsMembersFor(own, here == null ? Role.NONE : here.role());
            boolean known = of != Affiliation.OUTCAST
                    && !store.rules(live).areMeetings()
                    && (open || (of == Affiliation.MEMBER && lists));
            RoomException.when(
                    !own.atLeast(Affiliation.ADMIN) && !known,
                    Condition.FORBIDDEN,
                    "only administrators and owners may retrieve this list");
            boolean named = room.config().nonAnonymous() || own.atLeast(Affiliation.ADMIN);
            room.affiliations().forEach((account, affiliation) -> {
                if (affiliation == of) {
                    String nick = named ? nick(live, Jid.of(account)) : null;
                    String reason = of == Affiliation.OUTCAST ? banReasons.of(live.address(), account) : null;
                    answer.child(Element.of("item", MucElements.ADMIN)
                            .attribute("affiliation", affiliation.value())
                            .attribute("jid", account)
                            .attribute("nick", nick)
                            .child(
                                    reason == null
                                            ? null
                                            : Element.of("reason", MucElements.ADMIN)
                                                    .text(reason)
                                                    .build())
                            .build());
                }
            });
        } else {
            RoomException.when(as == null, Condition.BAD_REQUEST, "unknown role or affiliation");
            RoomException.when(
                    (here == null || here.role() != Role.MODERATOR) && !own.atLeast(Affiliation.ADMIN),
                    Condition.FORBIDDEN,
                    "only moderators may retrieve this list");
            for (Occupant each : live.primaryOccupants()) {
                if (each.role() == as) {
                    answer.child(Element.of("item", MucElements.ADMIN)
                            .attribute(
                                    "affiliation", room.affiliation(each.jid()).value())
                            .attribute("role", each.role().value())
                            .attribute("nick", each.nick())
                            .attribute("jid", each.jid().toString())
                            .build());
                }
            }
        }
        return answer.build();
    }

    /** Returns the account's reserved nickname, or else the nickname with which it is in the room. */
    private @Nullable String nick(LiveRoom live, Jid account) {
        String own = names.of(live.address(), account);
        return own != null
                ? own
                : live.occupants().stream()
                        .filter(each -> each.jid().bare().equals(account))
                        .map(Occupant::nick)
                        .findFirst()
                        .orElse(null);
    }

    /**
     * Returns one atomic change that applies all role and affiliation changes ({@code item} elements) of an admin
     * request.
     */
    @Nullable
    Change set(LiveRoom live, Element query, Jid requester, String session, List<Message> outgoing)
            throws RoomException {
        Room room = RoomPresenceHandler.room(live);
        Occupant here = live.occupantOf(session);
        Affiliation own = room.affiliation(requester);
        Edit edit = new Edit(live, room, here == null ? "" : here.nick());
        Set<String> promoted = new HashSet<>();
        for (Element item : query.children()) {
            RoomException.when(
                    !item.is("item", MucElements.ADMIN),
                    Condition.BAD_REQUEST,
                    "the request may contain only item elements");
            Element reason = item.child("reason", MucElements.ADMIN);
            String reasonText = reason == null ? "" : reason.text();
            String nick = item.attribute("nick");
            String jid = item.attribute("jid");
            if (item.attribute("affiliation") != null) {
                RoomException.when(
                        item.attribute("role") != null,
                        Condition.BAD_REQUEST,
                        "an item may change a role or an affiliation, but not both");
                Affiliation to = RoomException.ifNull(
                        Affiliation.of(item.attribute("affiliation")), Condition.BAD_REQUEST, "unknown affiliation");
                Occupant named = nick == null ? null : live.byNickname(nick);
                Jid target = RoomException.ifNull(
                        jid == null ? (named == null ? null : named.jid()) : Jid.parse(jid),
                        jid == null ? Condition.ITEM_NOT_FOUND : Condition.JID_MALFORMED,
                        "the item must contain a valid JID or the nickname of an occupant");
                RoomException.when(
                        to == Affiliation.OUTCAST
                                && own.atLeast(Affiliation.ADMIN)
                                && target.bare().equals(requester.bare()),
                        Condition.CONFLICT,
                        "you cannot ban yourself");
                edit.affiliate(own, target.bare().toString(), to, reasonText);
                if (jid != null
                        && nick != null
                        && to.atLeast(Affiliation.MEMBER)
                        && !store.rules(live).areMeetings()) {
                    edit.reserve(target, nick);
                }
            } else {
                Role to = RoomException.ifNull(Role.of(item.attribute("role")), Condition.BAD_REQUEST, "unknown role");
                Occupant target = RoomException.ifNull(
                        nick == null ? null : live.byNickname(nick),
                        nick == null ? Condition.BAD_REQUEST : Condition.ITEM_NOT_FOUND,
                        "no occupant has this nickname");
                RoomException.when(
                        here == null || here.role() != Role.MODERATOR,
                        Condition.FORBIDDEN,
                        "only moderators may change roles");
                edit.role(own, target, to, reasonText);
                if (to == Role.MODERATOR && target.role() != to) {
                    promoted.add(target.jid().bare().toString());
                }
            }
        }
        store.limits().checkAffiliations(live, requester, room, edit.room);
        promoted.addAll(newModerators(room, edit.room));
        promoted.forEach(each -> store.rules(live).onPromoted(edit.change, live.address(), requester, each));
        outgoing.addAll(notices.affiliations(live, room, edit.room, requester));
        return edit.change();
    }

    /** Returns the bare JIDs whose new affiliation makes them moderators. */
    static List<String> newModerators(Room before, Room now) {
        return now.affiliations().entrySet().stream()
                .filter(each -> each.getValue().atLeast(Affiliation.ADMIN))
                .map(Map.Entry::getKey)
                .filter(each -> !before.affiliations()
                        .getOrDefault(each, Affiliation.NONE)
                        .atLeast(Affiliation.ADMIN))
                .toList();
    }

    /** Changes an affiliation on behalf of the room. {@code more} adds further writes to the same change. */
    Change affiliate(LiveRoom live, Jid target, Affiliation to, Consumer<Change.Builder> more) throws RoomException {
        Edit edit = new Edit(live, RoomPresenceHandler.room(live), "");
        edit.affiliate(Affiliation.OWNER, target.bare().toString(), to, "");
        more.accept(edit.change);
        Change change = edit.change();
        return change == null ? edit.change.build() : change;
    }

    /** Changes an affiliation for an operator, who has an owner's rights. Returns null if nothing changes. */
    @Nullable
    Change affiliate(LiveRoom live, Jid target, Affiliation to, String reason) throws RoomException {
        Edit edit = new Edit(live, RoomPresenceHandler.room(live), "");
        edit.affiliate(Affiliation.OWNER, target.bare().toString(), to, reason);
        return edit.change();
    }

    /** Applies a new configuration to the current occupants. */
    void apply(Change.Builder change, LiveRoom live, Room before, Room now, List<RoomEvent> events) {
        live.snapshot().requireSameAffected(before, now);
        events.addAll(notices.announcements(live, before, now));
        names.releaseFormerMembers(change, live.address(), before, now);
        for (Occupant each : live.occupants()) {
            Affiliation affiliation = now.affiliation(each.jid());
            if (now.config().membersOnly() && !affiliation.atLeast(Affiliation.MEMBER)) {
                store.delete(change, live, each);
                events.add(
                        new Left(each, !each.primary(), affiliation, List.of(322), Reason.NONE, "", new byte[0], ""));
            } else if (affiliation != before.affiliation(each.jid())) {
                store.put(
                        change,
                        live,
                        each.with(affiliation.defaultRole(now.config().moderated())),
                        each.version());
                if (each.primary()) {
                    events.add(new PresenceChanged(each.nick(), List.of(), Reason.NONE));
                }
            }
        }
    }

    /**
     * Returns whether a moderator whose affiliation is {@code own} may assign the role {@code to} to a user whose
     * affiliation is {@code targetAffiliation} (XEP-0045 8.2, 8.4, 9.7).
     */
    private static boolean outranks(Affiliation own, Affiliation targetAffiliation, Role to) {
        return switch (to) {
            case NONE -> own.atLeast(targetAffiliation);
            case VISITOR -> !targetAffiliation.atLeast(own) && !targetAffiliation.atLeast(Affiliation.ADMIN);
            case PARTICIPANT -> !targetAffiliation.atLeast(Affiliation.ADMIN);
            case MODERATOR -> true;
        };
    }

    /** Collects the role and affiliation changes of one request, so that they are committed atomically. */
    private final class Edit {
        private final LiveRoom live;
        private final String actor;
        private final Change.Builder change = Change.of();
        private final List<RoomEvent> events = new ArrayList<>();
        /** The reason for each affiliation change of an occupant, by session. */
        private final Map<String, String> reasons = new HashMap<>();

        /** The new reason for each ban that the request changes, by JID. It is empty if there is none. */
        private final Map<String, String> bans = new LinkedHashMap<>();

        private final Set<String> reserved = new HashSet<>();
        private final Room original;
        private final OccupantSnapshot occupants;
        private Room room;
        private boolean affiliated;

        Edit(LiveRoom live, Room room, String actor) {
            this.live = live;
            this.original = room;
            this.occupants = live.snapshot();
            this.room = room;
            this.actor = actor;
        }

        /**
         * Changes a user's affiliation, if the requester's affiliation {@code own} permits it (XEP-0045 5.2.1).
         * Administrators may manage members and bans; only owners may grant or revoke the administrator and owner
         * affiliations.
         */
        void affiliate(Affiliation own, String account, Affiliation to, String reasonText) throws RoomException {
            Affiliation was = room.affiliations().getOrDefault(account, Affiliation.NONE);
            boolean owner = own == Affiliation.OWNER;
            protectRequiredOccupant(Jid.of(account), to != Affiliation.OWNER);
            RoomException.when(
                    !own.atLeast(Affiliation.ADMIN),
                    Condition.FORBIDDEN,
                    "only administrators and owners may change affiliations");
            RoomException.when(
                    !owner && (was.atLeast(Affiliation.ADMIN) || to.atLeast(Affiliation.ADMIN)),
                    to == Affiliation.OUTCAST ? Condition.NOT_ALLOWED : Condition.FORBIDDEN,
                    "only owners may do this");
            RoomException.when(
                    room.isLastOwner(account) && to != Affiliation.OWNER,
                    Condition.CONFLICT,
                    "this is the last owner; appoint another owner first");
            if (was == Affiliation.NONE) {
                RoomLimits.affiliations(room.affiliations().size() + 1);
            }
            if (to == Affiliation.OUTCAST && (was != to || !reasonText.isEmpty())) {
                bans.put(account, reasonText);
                affiliated = true;
            } else if (was == Affiliation.OUTCAST && was != to) {
                bans.put(account, "");
            }
            if (was == to) {
                return;
            }
            Room before = room;
            room = room.with(account, to);
            affiliated = true;
            if (!to.atLeast(Affiliation.MEMBER)) {
                names.release(change, live.address(), Jid.of(account));
            }
            for (Occupant each : live.occupants()) {
                if (room.affiliation(each.jid()) != before.affiliation(each.jid())) {
                    reasons.put(each.session(), reasonText);
                }
            }
        }

        /** Reserves a nickname for the user. An empty nickname releases the reservation (XEP-0045 9.3, 9.5). */
        void reserve(Jid target, String nick) throws RoomException {
            affiliated = true;
            if (nick.isEmpty()) {
                names.release(change, live.address(), target);
                return;
            }
            String name = names.requireAvailable(live, target, nick);
            RoomException.when(
                    !reserved.add(ReservedNicknames.visibleForm(name)),
                    Condition.CONFLICT,
                    "two users cannot reserve the same nickname");
            names.reserve(change, live.address(), target, name);
        }

        void role(Affiliation own, Occupant target, Role to, String reasonText) throws RoomException {
            Affiliation targetAffiliation = room.affiliation(target.jid());
            boolean higher = own.compareTo(targetAffiliation) > 0 || own == Affiliation.OWNER;
            protectRequiredOccupant(target.jid(), to != Role.MODERATOR);
            RoomException.when(
                    (to == Role.MODERATOR || target.role() == Role.MODERATOR) && !own.atLeast(Affiliation.ADMIN),
                    to == Role.MODERATOR ? Condition.FORBIDDEN : Condition.NOT_ALLOWED,
                    "only administrators and owners may grant or revoke the moderator role");
            if (to == target.role()) {
                return; // A list may repeat roles that the requester could not change (XEP-0045 9.8).
            }
            RoomException.when(
                    targetAffiliation.atLeast(Affiliation.ADMIN) && !higher,
                    Condition.NOT_ALLOWED,
                    "you cannot change the role of this administrator or owner");
            RoomException.when(
                    !outranks(own, targetAffiliation, to),
                    Condition.NOT_ALLOWED,
                    "the occupant's affiliation does not allow this role change");
            boolean meeting = store.rules(live).areMeetings();
            if (to == Role.NONE && meeting && targetAffiliation != Affiliation.NONE) {
                room = room.with(target.jid().bare().toString(), Affiliation.NONE);
                affiliated = true;
            }
            for (Occupant each : live.sessions(target.nick())) {
                if (to == Role.NONE) {
                    remove(each, meeting ? Affiliation.NONE : targetAffiliation, 307, reasonText);
                } else {
                    changeRole(each, to, reasonText);
                }
            }
        }

        private void protectRequiredOccupant(Jid target, boolean demotes) throws RoomException {
            RoomException.when(
                    demotes && store.rules(live).isRequired(target),
                    Condition.NOT_ALLOWED,
                    "the meeting requires this occupant to keep its privileges");
        }

        private void remove(Occupant occupant, Affiliation affiliation, int code, String reasonText) {
            store.delete(change, live, occupant);
            events.add(new Left(
                    occupant,
                    !occupant.primary(),
                    affiliation,
                    List.of(code),
                    new Reason(actor, reasonText),
                    "",
                    new byte[0],
                    ""));
        }

        private void changeRole(Occupant occupant, Role role, String reasonText) {
            store.put(change, live, occupant.with(role), occupant.version());
            if (occupant.primary()) {
                events.add(new PresenceChanged(occupant.nick(), List.of(), new Reason("", reasonText)));
            }
        }

        /**
         * Updates the occupants that the request affects. Each is updated only once, even if several items of the
         * request match its JID or its domain.
         */
        private void updateOccupants() {
            for (Occupant each : live.occupants()) {
                String reasonText = reasons.get(each.session());
                if (reasonText == null) {
                    continue;
                }
                Affiliation now = room.affiliation(each.jid());
                if (room.admits(each.jid())) {
                    changeRole(each, now.defaultRole(room.config().moderated()), reasonText);
                } else {
                    remove(each, now, now == Affiliation.OUTCAST ? 301 : 321, reasonText);
                }
            }
        }

        @Nullable
        Change change() {
            occupants.requireSameAffected(original, room);
            updateOccupants();
            events.addAll(notices.announcements(live, original, room));
            if (!affiliated && events.isEmpty()) {
                return null;
            }
            if (affiliated) {
                store.put(change, live, room);
                bans.forEach((account, reason) -> banReasons.set(change, live.address(), account, reason));
            }
            if (!events.isEmpty()) {
                store.publish(change, live, events);
            }
            return change.build();
        }
    }
}
