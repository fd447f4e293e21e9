package org.trestle.xmpp.feature.muc;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.Row;
import org.trestle.xmpp.feature.muc.RoomEvent.Said;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.xml.Element;

/** What was said in a room, as its readers get it (XEP-0045 7.2.13). */
final class RoomHistory {
    private final RoomBook book;

    RoomHistory(RoomBook book) {
        this.book = book;
    }

    /** Without a receiver. {@code version}: its place in the log; {@code more} stands at its end. */
    static Message message(LiveRoom live, Said said, long version, Element... more) {
        List<Element> added = new ArrayList<>();
        added.add(Element.of("stanza-id", Muc.STANZA_ID)
                .attribute("by", live.address().toString())
                .attribute("id", Long.toString(version, Character.MAX_RADIX))
                .build());
        if (!said.occupant().isEmpty()) {
            added.add(Muc.occupantId(said.occupant()));
        }
        added.addAll(List.of(more));
        return new Message(
                Message.Type.GROUPCHAT,
                null,
                said.nick().isEmpty() ? live.address() : live.of(said.nick()),
                said.id().isEmpty() ? null : said.id(),
                said.lang().isEmpty() ? null : said.lang(),
                Muc.with(said.content(), added.toArray(Element[]::new)));
    }

    /** What a newcomer reads, the oldest first. */
    List<Stanza> since(LiveRoom live, Occupant to, HistoryRequest wanted) {
        List<Stanza> last = new ArrayList<>();
        List<Row> rows = book.history(live);
        int chars = 0;
        for (int i = rows.size() - 1; i >= 0 && last.size() < wanted.stanzas(); i--) {
            if (RoomEvent.decode(rows.get(i).value()).get(0) instanceof Said said) {
                chars += said.content().length;
                if (said.at() < wanted.since() || chars > wanted.chars()) {
                    break;
                }
                Element delay = Element.of("delay", Muc.DELAY)
                        .attribute("from", live.address().toString())
                        .attribute("stamp", Instant.ofEpochMilli(said.at()).toString())
                        .build();
                last.add(0, message(live, said, rows.get(i).version(), delay).withTo(to.jid()));
            }
        }
        return last;
    }
}
