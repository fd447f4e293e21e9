package org.trestle.xmpp.feature.muc.protocol;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Muc;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.model.Role;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomEvent;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Changed;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Reason;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Went;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomLimits;
import org.trestle.xmpp.feature.muc.store.RoomNames;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/**
 * Handles requests that list or change roles and affiliations, and applies the consequences to the occupants (XEP-0045
 * 8, 9, 10).
 */
final class RoomPowers {
    private final RoomBook book;
    private final RoomLetters letters;
    private final RoomNames names;

    RoomPowers(RoomBook book, RoomLetters letters, RoomNames names) {
        this.book = book;
        this.letters = letters;
        this.names = names;
    }

    /** Returns the list of all users with a role or an affiliation. */
    Element list(LiveRoom live, Element query, Jid asker, String session) throws Refused {
        Room room = RoomEntry.room(live);
        Element wanted = Refused.without(
                query.child("item", Muc.ADMIN),
                Condition.BAD_REQUEST,
                "the request must contain an item with a role or an affiliation");
        Affiliation of = Affiliation.of(wanted.attribute("affiliation"));
        Role as = Role.of(wanted.attribute("role"));
        Affiliation own = room.affiliation(asker);
        Occupant here = live.with(session);
        Element.Builder answer = Element.of("query", Muc.ADMIN);
        if (of != null) {
            // In a non-anonymous room, occupants and members may also retrieve the affiliation lists (XEP-0045 9.5,
            // 10.5, 10.8).
            boolean open = room.config().open() && (here != null || own == Affiliation.MEMBER);
            boolean lists = own != Affiliation.OUTCAST
                    && room.privacy().listsMembersFor(own, here == null ? Role.NONE : here.role());
            boolean known = of != Affiliation.OUTCAST && (open || (of == Affiliation.MEMBER && lists));
            Refused.when(
                    !own.atLeast(Affiliation.ADMIN) && !known,
                    Condition.FORBIDDEN,
                    "only administrators and owners may retrieve this list");
            boolean named = room.config().open() || own.atLeast(Affiliation.ADMIN);
            room.affiliations().forEach((account, affiliation) -> {
                if (affiliation == of) {
                    String nick = named ? nick(live, Jid.of(account)) : null;
                    answer.child(Element.of("item", Muc.ADMIN)
                            .attribute("affiliation", affiliation.word())
                            .attribute("jid", account)
                            .attribute("nick", nick)
                            .build());
                }
            });
        } else {
            Refused.when(as == null, Condition.BAD_REQUEST, "unknown role or affiliation");
            Refused.when(
                    (here == null || here.role() != Role.MODERATOR) && !own.atLeast(Affiliation.ADMIN),
                    Condition.FORBIDDEN,
                    "only moderators may retrieve this list");
            for (Occupant each : live.names()) {
                if (each.role() == as) {
                    answer.child(Element.of("item", Muc.ADMIN)
                            .attribute(
                                    "affiliation", room.affiliation(each.jid()).word())
                            .attribute("role", each.role().word())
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

    /** Applies all items of a request atomically. */
    @Nullable
    Change set(LiveRoom live, Element query, Jid asker, String session, List<Message> afterwards) throws Refused {
        Room room = RoomEntry.room(live);
        Occupant here = live.with(session);
        Affiliation own = room.affiliation(asker);
        Edit edit = new Edit(live, room, here == null ? "" : here.nick());
        for (Element item : query.children()) {
            Refused.when(
                    !item.is("item", Muc.ADMIN), Condition.BAD_REQUEST, "the request may contain only item elements");
            Element reason = item.child("reason", Muc.ADMIN);
            String why = reason == null ? "" : reason.text();
            String nick = item.attribute("nick");
            String jid = item.attribute("jid");
            if (item.attribute("affiliation") != null) {
                Refused.when(
                        item.attribute("role") != null,
                        Condition.BAD_REQUEST,
                        "an item may change a role or an affiliation, but not both");
                Affiliation to = Refused.without(
                        Affiliation.of(item.attribute("affiliation")), Condition.BAD_REQUEST, "unknown affiliation");
                Occupant named = nick == null ? null : live.called(nick);
                Jid whom = Refused.without(
                        jid == null ? (named == null ? null : named.jid()) : Jid.parse(jid),
                        jid == null ? Condition.ITEM_NOT_FOUND : Condition.JID_MALFORMED,
                        "the item must contain a valid JID or the nickname of an occupant");
                Refused.when(
                        to == Affiliation.OUTCAST
                                && own.atLeast(Affiliation.ADMIN)
                                && whom.bare().equals(asker.bare()),
                        Condition.CONFLICT,
                        "you cannot ban yourself");
                edit.affiliate(own, whom.bare().toString(), to, why);
                if (jid != null
                        && nick != null
                        && to.atLeast(Affiliation.MEMBER)
                        && !book.rules(live).areMeetings()) {
                    edit.reserve(whom, nick);
                }
            } else {
                Role to = Refused.without(Role.of(item.attribute("role")), Condition.BAD_REQUEST, "unknown role");
                Occupant whom = Refused.without(
                        nick == null ? null : live.called(nick),
                        nick == null ? Condition.BAD_REQUEST : Condition.ITEM_NOT_FOUND,
                        "no occupant has this nickname");
                Refused.when(
                        here == null || here.role() != Role.MODERATOR,
                        Condition.FORBIDDEN,
                        "only moderators may change roles");
                edit.role(own, whom, to, why);
            }
        }
        book.limits().checkAffiliations(live, asker, room, edit.room);
        afterwards.addAll(letters.affiliations(live, room, edit.room, asker));
        return edit.change();
    }

    /** Changes an affiliation on behalf of the room. {@code more} adds further writes to the same change. */
    Change affiliate(LiveRoom live, Jid whom, Affiliation to, Consumer<Change.Builder> more) throws Refused {
        Edit edit = new Edit(live, RoomEntry.room(live), "");
        edit.affiliate(Affiliation.OWNER, whom.bare().toString(), to, "");
        more.accept(edit.change);
        Change change = edit.change();
        return change == null ? edit.change.build() : change;
    }

    /** Applies a new configuration to the current occupants. */
    void apply(Change.Builder change, LiveRoom live, Room before, Room now, List<RoomEvent> events) {
        before.affiliations().keySet().stream()
                .filter(account -> !now.affiliations().containsKey(account))
                .forEach(account -> names.forget(change, live.address(), Jid.of(account)));
        for (Occupant each : live.occupants()) {
            Affiliation affiliation = now.affiliation(each.jid());
            if (now.config().membersOnly() && !affiliation.atLeast(Affiliation.MEMBER)) {
                book.delete(change, live, each);
                events.add(new Went(each, !each.first(), affiliation, List.of(322), Reason.NONE, "", new byte[0], ""));
            } else if (affiliation != before.affiliation(each.jid())) {
                book.put(
                        change,
                        live,
                        each.with(affiliation.entersAs(now.config().moderated())),
                        each.version());
                if (each.first()) {
                    events.add(new Changed(each.nick(), List.of(), Reason.NONE));
                }
            }
        }
    }

    /**
     * Returns whether a moderator with the affiliation {@code own} may give the role to a user with the affiliation
     * {@code theirs} (XEP-0045 8.2, 8.4, 9.7).
     */
    private static boolean outranks(Affiliation own, Affiliation theirs, Role to) {
        return switch (to) {
            case NONE -> own.atLeast(theirs);
            case VISITOR -> !theirs.atLeast(own) && !theirs.atLeast(Affiliation.ADMIN);
            case PARTICIPANT -> !theirs.atLeast(Affiliation.ADMIN);
            case MODERATOR -> true;
        };
    }

    /** Collects several modifications into one change. */
    private final class Edit {
        private final LiveRoom live;
        private final String actor;
        private final Change.Builder change = Change.of();
        private final List<RoomEvent> events = new ArrayList<>();
        /** The reason for each affiliation change of an occupant, by session. */
        private final Map<String, String> reasons = new HashMap<>();

        private final Set<String> reserved = new HashSet<>();
        private Room room;
        private boolean affiliated;

        Edit(LiveRoom live, Room room, String actor) {
            this.live = live;
            this.room = room;
            this.actor = actor;
        }

        /**
         * Follows the table in XEP-0045 5.2.1: only owners may change users whose affiliation is as high as their own.
         */
        void affiliate(Affiliation own, String account, Affiliation to, String why) throws Refused {
            Affiliation was = room.affiliations().getOrDefault(account, Affiliation.NONE);
            boolean owner = own == Affiliation.OWNER;
            keep(Jid.of(account), to != Affiliation.OWNER);
            Refused.when(
                    !own.atLeast(Affiliation.ADMIN),
                    Condition.FORBIDDEN,
                    "only administrators and owners may change affiliations");
            Refused.when(
                    !owner && (was.atLeast(Affiliation.ADMIN) || to.atLeast(Affiliation.ADMIN)),
                    to == Affiliation.OUTCAST ? Condition.NOT_ALLOWED : Condition.FORBIDDEN,
                    "only owners may do this");
            Refused.when(
                    room.isLastOwner(account) && to != Affiliation.OWNER,
                    Condition.CONFLICT,
                    "this is the last owner; appoint another owner first");
            if (was == Affiliation.NONE) {
                RoomLimits.affiliations(room.affiliations().size() + 1);
            }
            if (was == to) {
                return;
            }
            Room before = room;
            room = room.with(account, to);
            affiliated = true;
            if (!to.atLeast(Affiliation.MEMBER)) {
                names.forget(change, live.address(), Jid.of(account));
            }
            for (Occupant each : live.occupants()) {
                if (room.affiliation(each.jid()) != before.affiliation(each.jid())) {
                    reasons.put(each.session(), why);
                }
            }
        }

        /** Reserves a nickname for the user. An empty nickname releases the reservation (XEP-0045 9.3, 9.5). */
        void reserve(Jid whom, String nick) throws Refused {
            affiliated = true;
            if (nick.isEmpty()) {
                names.forget(change, live.address(), whom);
                return;
            }
            String name = names.free(live, whom, nick);
            Refused.when(
                    !reserved.add(RoomNames.seen(name)),
                    Condition.CONFLICT,
                    "two users cannot reserve the same nickname");
            names.give(change, live.address(), whom, name);
        }

        void role(Affiliation own, Occupant whom, Role to, String why) throws Refused {
            Affiliation theirs = room.affiliation(whom.jid());
            boolean higher = own.compareTo(theirs) > 0 || own == Affiliation.OWNER;
            keep(whom.jid(), to != Role.MODERATOR);
            Refused.when(
                    (to == Role.MODERATOR || whom.role() == Role.MODERATOR) && !own.atLeast(Affiliation.ADMIN),
                    to == Role.MODERATOR ? Condition.FORBIDDEN : Condition.NOT_ALLOWED,
                    "only administrators and owners may grant or revoke the moderator role");
            Refused.when(
                    theirs.atLeast(Affiliation.ADMIN) && !higher,
                    Condition.NOT_ALLOWED,
                    "you cannot change the role of this administrator or owner");
            Refused.when(
                    !outranks(own, theirs, to),
                    Condition.NOT_ALLOWED,
                    "the occupant's affiliation does not allow this role change");
            boolean meeting = book.rules(live).areMeetings();
            if (to == Role.NONE && meeting && theirs != Affiliation.NONE) {
                room = room.with(whom.jid().bare().toString(), Affiliation.NONE);
                affiliated = true;
            }
            for (Occupant each : live.sessions(whom.nick())) {
                if (to == Role.NONE) {
                    go(each, meeting ? Affiliation.NONE : theirs, 307, why);
                } else if (whom.role() != to) {
                    stay(each, to, why);
                }
            }
        }

        private void keep(Jid whom, boolean less) throws Refused {
            Refused.when(
                    less && book.rules(live).isNeeded(whom),
                    Condition.NOT_ALLOWED,
                    "the meeting requires this occupant to keep its privileges");
        }

        private void go(Occupant who, Affiliation affiliation, int code, String why) {
            book.delete(change, live, who);
            events.add(new Went(
                    who, !who.first(), affiliation, List.of(code), new Reason(actor, why), "", new byte[0], ""));
        }

        private void stay(Occupant who, Role role, String why) {
            book.put(change, live, who.with(role), who.version());
            if (who.first()) {
                events.add(new Changed(who.nick(), List.of(), new Reason("", why)));
            }
        }

        /** Updates each affected occupant once, even if several items concerned the user or its domain. */
        private void reseat() {
            for (Occupant each : live.occupants()) {
                String why = reasons.get(each.session());
                if (why == null) {
                    continue;
                }
                Affiliation now = room.affiliation(each.jid());
                if (room.admits(each.jid())) {
                    stay(each, now.entersAs(room.config().moderated()), why);
                } else {
                    go(each, now, now == Affiliation.OUTCAST ? 301 : 321, why);
                }
            }
        }

        @Nullable
        Change change() {
            reseat();
            if (!affiliated && events.isEmpty()) {
                return null;
            }
            if (affiliated) {
                book.put(change, live, room);
            }
            if (!events.isEmpty()) {
                book.tell(change, live, events);
            }
            return change.build();
        }
    }
}
