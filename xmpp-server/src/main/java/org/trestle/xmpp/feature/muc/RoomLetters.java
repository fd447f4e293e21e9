package org.trestle.xmpp.feature.muc;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.xml.Element;

/** What a room writes to people who are not in it (XEP-0045 7.8.2, 9.5, status 101). */
final class RoomLetters {
    private final RoomBook book;

    RoomLetters(RoomBook book) {
        this.book = book;
    }

    /** To each absent account whose affiliation this one changes. Meetings write none: their lobby invites. */
    List<Message> affiliations(LiveRoom live, Room before, Room now, Jid by) {
        List<Message> letters = new ArrayList<>();
        if (book.rules(live).areMeetings()) {
            return letters;
        }
        Set<String> accounts = new LinkedHashSet<>(before.affiliations().keySet());
        accounts.addAll(now.affiliations().keySet());
        accounts.removeIf(
                each -> before.affiliations().get(each) == now.affiliations().get(each));
        live.occupants().forEach(each -> accounts.remove(each.jid().bare().toString()));
        for (String account : accounts) {
            if (Jid.of(account) instanceof BareJid to) {
                letters.add(notice(live, to, now.affiliation(to)));
                if (now.config().membersOnly()
                        && now.admits(to)
                        && !before.affiliation(to).atLeast(Affiliation.MEMBER)) {
                    letters.add(invitation(
                            live, now, by, Element.of("invite", Muc.USER).build(), to));
                }
            }
        }
        return letters;
    }

    private static Message notice(LiveRoom live, BareJid to, Affiliation affiliation) {
        Element item = Element.of("item", Muc.USER)
                .attribute("affiliation", affiliation.word())
                .attribute("role", Role.NONE.word())
                .attribute("jid", to.toString())
                .build();
        return Message.of(Message.Type.NORMAL, live.address(), to, Muc.user(item, List.of(101), null));
    }

    Message invitation(LiveRoom live, Room room, Jid from, Element invite, Jid to) {
        Element.Builder forwarded =
                Element.of("invite", Muc.USER).attribute("from", from.bare().toString());
        invite.children().forEach(forwarded::child);
        Element.Builder x = Element.of("x", Muc.USER).child(forwarded.build());
        String password =
                room.config().password().isEmpty() ? null : room.config().password();
        if (password != null) {
            x.child("password", password);
        }
        List<Element> content = new ArrayList<>(List.of(x.build()));
        book.extensions().forEach(each -> content.addAll(each.invitation(live.address(), invite, password)));
        return Message.of(Message.Type.NORMAL, live.address(), to, content.toArray(Element[]::new));
    }
}
