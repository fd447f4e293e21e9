package org.trestle.xmpp.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Muc;
import org.trestle.xmpp.feature.muc.model.Privacy;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomEvent;
import org.trestle.xmpp.feature.muc.model.RoomEvent.Reconfigured;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomTariff;
import org.trestle.xmpp.feature.muc.store.RoomUpdate;
import org.trestle.xmpp.form.DataForm;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/** Handles owner requests: configuring and destroying a room (XEP-0045 10.1, 10.2, 10.9). */
final class RoomOwner {
    private final RoomBook book;
    private final RoomLetters letters;
    private final RoomEntry entry;
    private final RoomPowers powers;

    RoomOwner(RoomBook book, RoomLetters letters, RoomEntry entry, RoomPowers powers) {
        this.book = book;
        this.letters = letters;
        this.entry = entry;
        this.powers = powers;
    }

    private static Room owned(LiveRoom live, Jid asker) throws Refused {
        Room room = RoomEntry.room(live);
        Refused.when(
                room.affiliation(asker) != Affiliation.OWNER,
                Condition.FORBIDDEN,
                "only owners of this room may do this");
        return room;
    }

    Element form(LiveRoom live, Jid asker) throws Refused {
        RoomRules rules = book.rules(live);
        return Element.of("query", Muc.OWNER)
                .child(RoomForm.of(owned(live, asker), rules.areMeetings(), rules.fields(live.address()))
                        .element())
                .build();
    }

    /** Handles a configuration form or a destroy request. Returns null if nothing changes. */
    @Nullable
    Change set(LiveRoom live, Element query, Jid asker, List<Message> afterwards) throws Refused {
        Room room = owned(live, asker);
        Element destroy = query.child("destroy", Muc.OWNER);
        if (destroy != null) {
            Element.Builder more = Element.of("destroy", Muc.USER).attribute("jid", destroy.attribute("jid"));
            for (Element child : destroy.children()) {
                if (child.name().equals("reason") || child.name().equals("password")) {
                    more.child(child.name(), child.text());
                }
            }
            return entry.destroy(live, room, more.build());
        }
        Element x = query.child("x", DataForm.NAMESPACE);
        DataForm form = Refused.without(
                x == null ? null : DataForm.read(x),
                Condition.BAD_REQUEST,
                "the request must contain a configuration form or a destroy element");
        if (form.type() == DataForm.Type.CANCEL) {
            return room.locked()
                    ? entry.destroy(live, room, Element.of("destroy", Muc.USER).build())
                    : null;
        }
        Room now = RoomForm.read(form, room);
        RoomRules rules = book.rules(live);
        for (String owner : room.affiliations().keySet()) {
            if (rules.isNeeded(Jid.of(owner))) { // Regardless of the owner list in the form.
                now = now.with(owner, Affiliation.OWNER);
            }
        }
        if (rules.areMeetings()) {
            now = now.with(now.config().ofMeeting()).with(Privacy.DEFAULT);
        }
        if (now.config().persistent()
                && !room.config().persistent()
                && book.limits().isTemporary(asker)) {
            // Some clients ask for persistence in every room that they create, so the rest of the form is still
            // applied.
            now = RoomUpdate.temporary(now);
        }
        book.limits().checkAffiliations(live, asker, room, now);
        afterwards.addAll(letters.affiliations(live, room, now, asker));
        return configure(live, room, now, asker);
    }

    private Change configure(LiveRoom live, Room before, Room now, Jid by) throws Refused {
        Change.Builder change = Change.of();
        if (now.config().persistent() && !before.config().persistent()) {
            book.limits().checkPersistentRooms(live, by);
            RoomTariff.setCreator(change, live.address(), by);
        }
        book.put(change, live, now);
        List<RoomEvent> events = new ArrayList<>();
        List<Integer> codes = new ArrayList<>(List.of(104));
        if (before.config().open() != now.config().open()) {
            codes.add(now.config().open() ? 172 : 173);
        }
        if (!before.locked()) {
            events.add(new Reconfigured(codes));
        }
        boolean membersOnly = now.config().membersOnly();
        if (before.config().membersOnly() != membersOnly) {
            List<Element> said = book.rules(live).configured(change, live.address(), membersOnly);
            live.occupants().stream()
                    .filter(each -> each.jid().equals(by))
                    .findFirst()
                    .ifPresent(who -> said.forEach(each -> events.add(RoomEvent.said(now, who, each))));
        }
        powers.apply(change, live, before, now, events);
        if (!events.isEmpty() || !now.privacy().equals(before.privacy())) { // Occupants may become visible or hidden.
            book.tell(change, live, events);
        }
        return change.build();
    }
}
