package org.trestle.xmpp.feature.jitsi;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.feature.muc.Rooms;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * The rules of meeting rooms: the focus creates them, and they end when the last occupant leaves. It combines the rules
 * that the services add.
 */
final class MeetingRules implements RoomRules {
    /** The table with the creation time of each meeting, in milliseconds since the epoch. */
    static final String BEGUN = Rooms.BELONGINGS + "begun";

    private static final String DISPLAY_NAME = "http://jitsi.org/protocol/display-name";
    private static final Pattern NICK = Pattern.compile("[a-zA-Z0-9_]+");

    private final Setup setup;
    private final Tables tables;
    private final Rooms rooms;
    private final List<RoomRules> more;
    private final Predicate<Jid> founders;

    MeetingRules(Setup setup, Tables tables, Rooms rooms, List<RoomRules> more, Predicate<Jid> founders) {
        this.setup = setup;
        this.tables = tables;
        this.rooms = rooms;
        this.more = more;
        this.founders = founders;
    }

    @Override
    public boolean areMeetings() {
        return true;
    }

    @Override
    public @Nullable StanzaError founding(BareJid room, Jid founder) {
        return founders.test(founder) ? first(each -> each.founding(room, founder)) : Jitsi.NOT_YET;
    }

    @Override
    public void founded(Change.Builder change, BareJid room, long now) {
        change.put(BEGUN, room.toString(), Long.toString(now).getBytes(StandardCharsets.US_ASCII));
        more.forEach(each -> each.founded(change, room, now));
    }

    /** Clients recognize the focus by its nickname, and trust its requests as if they came from the server. */
    @Override
    public @Nullable StanzaError naming(BareJid room, String nick, Jid who) {
        if (nick.equals(Jitsi.FOCUS_NICK) && !setup.isFocus(who)) {
            return StanzaError.of(Condition.CONFLICT, "this nickname is reserved for the focus");
        }
        if (!setup.isHelper(who) && !NICK.matcher(nick).matches()) {
            return StanzaError.of(
                    Condition.NOT_ALLOWED, "a nickname in a meeting may contain only letters, digits and _");
        }
        return first(each -> each.naming(room, nick, who));
    }

    private interface Question<T> {
        @Nullable
        T ask(RoomRules rules);
    }

    private <T> @Nullable T first(Question<T> question) {
        for (RoomRules each : more) {
            T answer = question.ask(each);
            if (answer != null) {
                return answer;
            }
        }
        return null;
    }

    @Override
    public @Nullable String subject(BareJid room) {
        return first(each -> each.subject(room));
    }

    @Override
    public boolean isAwaited(BareJid room) {
        return more.stream().anyMatch(each -> each.isAwaited(room));
    }

    @Override
    public boolean isHelper(Jid who) {
        return setup.isHelper(who);
    }

    @Override
    public boolean isNeeded(Jid who) {
        return setup.isFocus(who);
    }

    @Override
    public @Nullable Affiliation affiliation(BareJid room, Jid who) {
        return first(each -> each.affiliation(room, who));
    }

    @Override
    public StanzaError refusal(BareJid room, Presence newcomer, StanzaError why) {
        StanzaError now = why;
        for (RoomRules each : more) {
            now = each.refusal(room, newcomer, now);
        }
        return now;
    }

    @Override
    public Payload withoutReserved(Stanza stanza) {
        if (!(stanza instanceof Message message)) {
            return JitsiReservedElements.IN_PRESENCE.removeFrom(stanza.content());
        }
        Payload content = JitsiReservedElements.IN_MESSAGE.removeFrom(message.content());
        return Rooms.isSubjectChange(message) ? content : JitsiReservedElements.SUBJECT.removeFrom(content);
    }

    @Override
    public byte[] presence(BareJid room, Jid who, byte[] said) {
        byte[] now = said;
        for (RoomRules each : more) {
            now = each.presence(room, who, now);
        }
        return now;
    }

    @Override
    public List<Element> ownPresence(Occupant who) {
        return isHelper(who.jid()) ? List.of() : all(each -> each.ownPresence(who));
    }

    @Override
    public @Nullable StanzaError asking(BareJid room, Occupant who, Iq request) {
        return isHelper(who.jid()) ? null : first(each -> each.asking(room, who, request));
    }

    /** Adds the sender's name, so that newcomers can read it in the history after the sender has left. */
    @Override
    public Message message(Occupant who, Message said) {
        String name = said.content().hasChild("body", Namespaces.CLIENT) ? Jitsi.name(who) : "";
        if (name.isEmpty()) {
            return said;
        }
        Payload content = said.content()
                .with(Element.of("display-name", DISPLAY_NAME).text(name).build());
        return new Message(said.type(), said.to(), said.from(), said.id(), said.lang(), content);
    }

    @Override
    public boolean sees(BareJid room, Jid receiver, Jid other) {
        return more.stream().allMatch(each -> each.sees(room, receiver, other));
    }

    @Override
    public boolean isBehindDoor(BareJid room) {
        return more.stream().anyMatch(each -> each.isBehindDoor(room));
    }

    @Override
    public List<Element> configured(Change.Builder change, BareJid room, boolean membersOnly) {
        return all(each -> each.configured(change, room, membersOnly));
    }

    @Override
    public List<Element> invited(BareJid room, Jid whom) {
        return all(each -> each.invited(room, whom));
    }

    @Override
    public List<String> features() {
        return all(RoomRules::features);
    }

    @Override
    public boolean takes(Message message, Endpoint sender) {
        return more.stream().anyMatch(each -> each.takes(message, sender));
    }

    private <T> List<T> all(Function<RoomRules, List<T>> question) {
        return more.stream().flatMap(each -> question.apply(each).stream()).toList();
    }

    @Override
    public Map<String, String> fields(BareJid room) {
        Map<String, String> fields = new LinkedHashMap<>();
        String identity = rooms.identity(room);
        Row begun = tables.get(BEGUN, room.toString());
        if (identity != null) {
            fields.put("muc#roominfo_meetingId", identity);
        }
        if (begun != null) {
            fields.put("muc#roominfo_created_timestamp", new String(begun.value(), StandardCharsets.US_ASCII));
        }
        more.forEach(each -> fields.putAll(each.fields(room)));
        return fields;
    }

    @Override
    public List<Stanza> greeting(BareJid room, Occupant newcomer) {
        return all(each -> each.greeting(room, newcomer));
    }
}
