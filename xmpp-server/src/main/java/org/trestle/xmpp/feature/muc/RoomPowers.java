package org.trestle.xmpp.feature.muc;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.RoomEvent.Changed;
import org.trestle.xmpp.feature.muc.RoomEvent.Reason;
import org.trestle.xmpp.feature.muc.RoomEvent.Went;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/** Who gives and takes roles and affiliations, and what becomes of those concerned (XEP-0045 8, 9, 10). */
final class RoomPowers {
    private final RoomBook book;
    private final RoomLetters letters;
    private final RoomNames names;

    RoomPowers(RoomBook book, RoomNames names) {
        this.book = book;
        this.letters = new RoomLetters(book);
        this.names = names;
    }

    /** The lists: everybody of a role, or of an affiliation. */
    Element list(LiveRoom live, Element query, Jid asker, String session) throws Refused {
        Room room = RoomEntry.room(live);
        Element wanted = Refused.without(
                query.child("item", Muc.ADMIN), Condition.BAD_REQUEST, "say of which role or affiliation");
        Affiliation of = Affiliation.of(wanted.attribute("affiliation"));
        Role as = Role.of(wanted.attribute("role"));
        Affiliation own = room.affiliation(asker);
        Occupant here = live.with(session);
        Element.Builder answer = Element.of("query", Muc.ADMIN);
        if (of != null) {
            // Where all see who the others are, those inside also see who of them is away (XEP-0045 9.5, 10.5, 10.8).
            boolean open = room.config().open() && (here != null || own == Affiliation.MEMBER);
            boolean lists = own != Affiliation.OUTCAST
                    && room.privacy().listsMembersFor(own, here == null ? Role.NONE : here.role());
            boolean known = of != Affiliation.OUTCAST && (open || (of == Affiliation.MEMBER && lists));
            Refused.when(
                    !own.atLeast(Affiliation.ADMIN) && !known,
                    Condition.FORBIDDEN,
                    "only those who run this room see this");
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
            Refused.when(as == null, Condition.BAD_REQUEST, "there is no such role or affiliation");
            Refused.when(
                    (here == null || here.role() != Role.MODERATOR) && !own.atLeast(Affiliation.ADMIN),
                    Condition.FORBIDDEN,
                    "only moderators see this");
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

    /** The name that belongs to an account, or else the one that it is here with. */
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

    /** Changes several at once, or none of them. */
    @Nullable
    Change set(LiveRoom live, Element query, Jid asker, String session, List<Message> afterwards) throws Refused {
        Room room = RoomEntry.room(live);
        Occupant here = live.with(session);
        Affiliation own = room.affiliation(asker);
        Edit edit = new Edit(live, room, here == null ? "" : here.nick());
        for (Element item : query.children()) {
            Refused.when(!item.is("item", Muc.ADMIN), Condition.BAD_REQUEST, "expected items");
            Element reason = item.child("reason", Muc.ADMIN);
            String why = reason == null ? "" : reason.text();
            String nick = item.attribute("nick");
            String jid = item.attribute("jid");
            if (item.attribute("affiliation") != null) {
                Refused.when(
                        item.attribute("role") != null,
                        Condition.BAD_REQUEST,
                        "an item changes a role or an affiliation");
                Affiliation to = Refused.without(
                        Affiliation.of(item.attribute("affiliation")), Condition.BAD_REQUEST, "no such affiliation");
                Occupant named = nick == null ? null : live.called(nick);
                Jid whom = Refused.without(
                        jid == null ? (named == null ? null : named.jid()) : Jid.parse(jid),
                        jid == null ? Condition.ITEM_NOT_FOUND : Condition.JID_MALFORMED,
                        "whose affiliation? There is no such address here");
                Refused.when(
                        to == Affiliation.OUTCAST
                                && own.atLeast(Affiliation.ADMIN)
                                && whom.bare().equals(asker.bare()),
                        Condition.CONFLICT,
                        "nobody bans himself");
                edit.affiliate(own, whom.bare().toString(), to, why);
                if (jid != null
                        && nick != null
                        && to.atLeast(Affiliation.MEMBER)
                        && !book.rules(live).areMeetings()) {
                    edit.reserve(whom, nick);
                }
            } else {
                Role to = Refused.without(Role.of(item.attribute("role")), Condition.BAD_REQUEST, "no such role");
                Occupant whom = Refused.without(
                        nick == null ? null : live.called(nick),
                        nick == null ? Condition.BAD_REQUEST : Condition.ITEM_NOT_FOUND,
                        "nobody in this room has this name");
                Refused.when(
                        here == null || here.role() != Role.MODERATOR,
                        Condition.FORBIDDEN,
                        "only moderators change roles");
                edit.role(own, whom, to, why);
            }
        }
        book.limits().checkAffiliations(live, asker, room, edit.room);
        afterwards.addAll(letters.affiliations(live, room, edit.room, asker));
        return edit.change();
    }

    /** The room itself makes somebody this; {@code more} is written down with it. */
    Change affiliate(LiveRoom live, Jid whom, Affiliation to, Consumer<Change.Builder> more) throws Refused {
        Edit edit = new Edit(live, RoomEntry.room(live), "");
        edit.affiliate(Affiliation.OWNER, whom.bare().toString(), to, "");
        more.accept(edit.change);
        Change change = edit.change();
        return change == null ? edit.change.build() : change;
    }

    /** What a change of the room's rules does to those who are in it. */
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

    /** Whether a moderator of this affiliation may give that role to somebody of the other (8.2, 8.4, 9.7). */
    private static boolean outranks(Affiliation own, Affiliation theirs, Role to) {
        return switch (to) {
            case NONE -> own.atLeast(theirs);
            case VISITOR -> !theirs.atLeast(own) && !theirs.atLeast(Affiliation.ADMIN);
            case PARTICIPANT -> !theirs.atLeast(Affiliation.ADMIN);
            case MODERATOR -> true;
        };
    }

    /** Several changes that become one. */
    private final class Edit {
        private final LiveRoom live;
        private final String actor;
        private final Change.Builder change = Change.of();
        private final List<RoomEvent> events = new ArrayList<>();
        /** By session: why somebody in the room has another affiliation. */
        private final Map<String, String> reasons = new HashMap<>();

        private final Set<String> reserved = new HashSet<>();
        private Room room;
        private boolean affiliated;

        Edit(LiveRoom live, Room room, String actor) {
            this.live = live;
            this.room = room;
            this.actor = actor;
        }

        /** The table of 5.2.1: nobody changes who stands as high as himself, but owners. */
        void affiliate(Affiliation own, String account, Affiliation to, String why) throws Refused {
            Affiliation was = room.affiliations().getOrDefault(account, Affiliation.NONE);
            boolean owner = own == Affiliation.OWNER;
            keep(Jid.of(account), to != Affiliation.OWNER);
            Refused.when(
                    !own.atLeast(Affiliation.ADMIN), Condition.FORBIDDEN, "only those who run this room may do this");
            Refused.when(
                    !owner && (was.atLeast(Affiliation.ADMIN) || to.atLeast(Affiliation.ADMIN)),
                    to == Affiliation.OUTCAST ? Condition.NOT_ALLOWED : Condition.FORBIDDEN,
                    "only owners may do this");
            Refused.when(
                    room.isLastOwner(account) && to != Affiliation.OWNER,
                    Condition.CONFLICT,
                    "this is the last owner: make somebody else one first");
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

        /** The name is his from now on; an empty one frees his (9.3, 9.5). */
        void reserve(Jid whom, String nick) throws Refused {
            affiliated = true;
            if (nick.isEmpty()) {
                names.forget(change, live.address(), whom);
                return;
            }
            String name = names.free(live, whom, nick);
            Refused.when(!reserved.add(RoomNames.seen(name)), Condition.CONFLICT, "two cannot have one name");
            names.give(change, live.address(), whom, name);
        }

        void role(Affiliation own, Occupant whom, Role to, String why) throws Refused {
            Affiliation theirs = room.affiliation(whom.jid());
            boolean higher = own.compareTo(theirs) > 0 || own == Affiliation.OWNER;
            keep(whom.jid(), to != Role.MODERATOR);
            Refused.when(
                    (to == Role.MODERATOR || whom.role() == Role.MODERATOR) && !own.atLeast(Affiliation.ADMIN),
                    to == Role.MODERATOR ? Condition.FORBIDDEN : Condition.NOT_ALLOWED,
                    "only those who run this room make and unmake moderators");
            Refused.when(theirs.atLeast(Affiliation.ADMIN) && !higher, Condition.NOT_ALLOWED, "this one runs the room");
            Refused.when(!outranks(own, theirs, to), Condition.NOT_ALLOWED, "his affiliation protects him from this");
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
                    "without this one there is no meeting");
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

        /** Once for each of them, however many items were about him and his domain. */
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
