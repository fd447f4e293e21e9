package org.trestle.feature.jitsi;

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
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * The rules of Jitsi meeting rooms: the focus creates a room, and the room ends when the last occupant leaves. This
 * class also applies the additional rules of Jitsi services such as the lobby.
 *
 * <p>Recorders and transcribers pass the lobby and the password, because the operator has created their accounts and a
 * permitted participant has asked for them. An owner needs no password, which it could read anyway. Moderators can
 * remove any message, or every newcomer would receive an abusive one. The duration counts from the focus's join, which
 * saves a write.
 */
final class MeetingRules implements RoomRules {
    /** The table with the creation time of each meeting, in milliseconds since the epoch. */
    static final String CREATED_TABLE = Rooms.TABLE_PREFIX + "begun";

    private static final String DISPLAY_NAME = "http://jitsi.org/protocol/display-name";
    private static final String HEALTH_CHECK_PREFIX = "__jicofo-health-check";

    /** Besides the IDs of Jitsi's clients, this accepts the telephone numbers and SIP user names that Jigasi can use. */
    private static final Pattern NICK = Pattern.compile("[a-zA-Z0-9+.-][a-zA-Z0-9+._-]*");

    private final JitsiInstallation installation;
    private final Tables tables;
    private final Rooms rooms;
    private final List<RoomRules> serviceRules;
    private final Predicate<Jid> creators;

    MeetingRules(
            JitsiInstallation installation,
            Tables tables,
            Rooms rooms,
            List<RoomRules> serviceRules,
            Predicate<Jid> creators) {
        this.installation = installation;
        this.tables = tables;
        this.rooms = rooms;
        this.serviceRules = serviceRules;
        this.creators = creators;
    }

    @Override
    public boolean areMeetings() {
        return true;
    }

    @Override
    public @Nullable StanzaError checkCreation(BareJid room, Jid creator) {
        return creators.test(creator)
                ? first(each -> each.checkCreation(room, creator))
                : JitsiProtocolConstants.CREATION_RESTRICTED;
    }

    @Override
    public void onCreated(Change.Builder change, BareJid room, long now) {
        change.put(CREATED_TABLE, room.toString(), Long.toString(now).getBytes(StandardCharsets.US_ASCII));
        serviceRules.forEach(each -> each.onCreated(change, room, now));
    }

    /**
     * Reserves the nickname of the focus. Clients recognize the focus by its nickname, and trust its requests as if
     * they came from the server.
     */
    @Override
    public @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
        if (nick.equals(JitsiProtocolConstants.FOCUS_NICK) && !installation.isFocus(user)) {
            return StanzaError.of(Condition.CONFLICT, "this nickname is reserved for the focus");
        }
        if (room.local().startsWith(HEALTH_CHECK_PREFIX) && !installation.isFocus(user)) {
            return StanzaError.of(
                    Condition.SERVICE_UNAVAILABLE,
                    "this name is reserved for the health checks of the focus; choose another");
        }
        if (!installation.isServiceAccount(user) && !NICK.matcher(nick).matches()) {
            return StanzaError.of(
                    Condition.NOT_ALLOWED,
                    "a nickname in a meeting may contain only letters, digits and + - . _, and cannot begin with _");
        }
        return first(each -> each.checkNickname(room, nick, user));
    }

    private interface RuleQuery<T> {
        @Nullable
        T apply(RoomRules rules);
    }

    private <T> @Nullable T first(RuleQuery<T> query) {
        for (RoomRules each : serviceRules) {
            T answer = query.apply(each);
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
    public boolean keepsEmptyRoom(BareJid room) {
        return serviceRules.stream().anyMatch(each -> each.keepsEmptyRoom(room));
    }

    @Override
    public boolean isServiceAccount(Jid user) {
        return installation.isServiceAccount(user);
    }

    @Override
    public boolean isRequired(Jid user) {
        return installation.isFocus(user);
    }

    @Override
    public boolean holdForSuccessor(Occupant occupant) {
        return serviceRules.stream().anyMatch(each -> each.holdForSuccessor(occupant));
    }

    @Override
    public boolean awaitsSuccessor(Occupant occupant) {
        return serviceRules.stream().anyMatch(each -> each.awaitsSuccessor(occupant));
    }

    @Override
    public boolean confirmsRequest(BareJid room, Occupant sender, Occupant receiver, Iq request) {
        return serviceRules.stream().anyMatch(each -> each.confirmsRequest(room, sender, receiver, request));
    }

    @Override
    public List<Stanza> beforeRequest(BareJid room, Occupant sender, Occupant receiver, Iq request) {
        return all(each -> each.beforeRequest(room, sender, receiver, request));
    }

    @Override
    public @Nullable Affiliation affiliation(BareJid room, Jid user) {
        if (isServiceAccount(user)) {
            return installation.isAdministrator(user) ? Affiliation.OWNER : Affiliation.MEMBER;
        }
        return first(each -> each.affiliation(room, user));
    }

    @Override
    public @Nullable Affiliation affiliationOnceAdmitted(BareJid room, Jid user) {
        return first(each -> each.affiliationOnceAdmitted(room, user));
    }

    @Override
    public void onPromoted(Change.Builder change, BareJid room, Jid by, String promoted) {
        serviceRules.forEach(each -> each.onPromoted(change, room, by, promoted));
    }

    @Override
    public StanzaError refusal(BareJid room, Presence newcomer, StanzaError error) {
        StanzaError now = error;
        for (RoomRules each : serviceRules) {
            now = each.refusal(room, newcomer, now);
        }
        return now;
    }

    @Override
    public Payload withoutReserved(Stanza stanza) {
        if (!(stanza instanceof Message message)) {
            return JitsiReservedElements.IN_PRESENCE.removeFrom(stanza.content());
        }
        Jid from = message.from();
        ElementFilter reserved = from != null && isServiceAccount(from)
                ? JitsiReservedElements.IN_SERVICE_MESSAGE
                : JitsiReservedElements.IN_MESSAGE;
        Payload content = reserved.removeFrom(message.content());
        return Rooms.isSubjectChange(message) ? content : JitsiReservedElements.SUBJECT.removeFrom(content);
    }

    @Override
    public byte[] presence(BareJid room, Jid user, byte[] original) {
        byte[] now = original;
        for (RoomRules each : serviceRules) {
            now = each.presence(room, user, now);
        }
        return now;
    }

    @Override
    public List<Element> selfPresence(BareJid room, Occupant user) {
        return isServiceAccount(user.jid()) ? List.of() : all(each -> each.selfPresence(room, user));
    }

    @Override
    public byte[] presenceForOthers(byte[] stored) {
        return JitsiReservedElements.PERMISSIONS.removeFrom(Payload.of(stored)).bytes();
    }

    @Override
    public @Nullable StanzaError checkMessage(BareJid room, Occupant user, Message message) {
        return isServiceAccount(user.jid()) ? null : first(each -> each.checkMessage(room, user, message));
    }

    @Override
    public Iq request(BareJid room, Occupant user, Iq original) {
        Iq now = original;
        if (!installation.isAdministrator(user.jid())) {
            for (RoomRules each : serviceRules) {
                now = each.request(room, user, now);
            }
        }
        return now;
    }

    @Override
    public @Nullable StanzaError checkRequest(BareJid room, Occupant user, Iq request) {
        return installation.isAdministrator(user.jid()) ? null : first(each -> each.checkRequest(room, user, request));
    }

    /**
     * Adds the sender's display name to a groupchat message, so that users who join later see the name in the history
     * even if the sender has left.
     */
    @Override
    public Message message(Occupant user, Message original) {
        String name =
                original.content().hasChild("body", Namespaces.CLIENT) ? JitsiProtocolConstants.displayName(user) : "";
        if (name.isEmpty()) {
            return original;
        }
        Payload content = original.content()
                .with(Element.of("display-name", DISPLAY_NAME).text(name).build());
        return new Message(original.type(), original.to(), original.from(), original.id(), original.lang(), content);
    }

    @Override
    public boolean sees(BareJid room, Jid receiver, Jid other) {
        return serviceRules.stream().allMatch(each -> each.sees(room, receiver, other));
    }

    @Override
    public boolean seesPresence(BareJid room, Jid receiver, Jid other) {
        return serviceRules.stream().allMatch(each -> each.seesPresence(room, receiver, other));
    }

    @Override
    public boolean seesAvailablePresence(BareJid room, Jid receiver, Jid other) {
        return serviceRules.stream().allMatch(each -> each.seesAvailablePresence(room, receiver, other));
    }

    @Override
    public boolean hasLobby(BareJid room) {
        return serviceRules.stream().anyMatch(each -> each.hasLobby(room));
    }

    @Override
    public List<Element> onMembersOnlyChanged(Change.Builder change, BareJid room, boolean membersOnly) {
        return all(each -> each.onMembersOnlyChanged(change, room, membersOnly));
    }

    @Override
    public List<Element> onInvited(BareJid room, Jid invitee) {
        return all(each -> each.onInvited(room, invitee));
    }

    @Override
    public List<String> features() {
        return all(RoomRules::features);
    }

    @Override
    public boolean handleServiceMessage(Message message, ConnectedPeer sender) {
        return serviceRules.stream().anyMatch(each -> each.handleServiceMessage(message, sender));
    }

    private <T> List<T> all(Function<RoomRules, List<T>> query) {
        return serviceRules.stream().flatMap(each -> query.apply(each).stream()).toList();
    }

    @Override
    public Map<String, String> fields(BareJid room) {
        Map<String, String> fields = new LinkedHashMap<>();
        String identity = rooms.identity(room);
        Row created = tables.get(CREATED_TABLE, room.toString());
        if (identity != null) {
            fields.put("muc#roominfo_meetingId", identity);
        }
        if (created != null) {
            fields.put("muc#roominfo_created_timestamp", new String(created.value(), StandardCharsets.US_ASCII));
        }
        fields.put("muc#roominfo_messageModerationEnabled", "1");
        serviceRules.forEach(each -> fields.putAll(each.fields(room)));
        return fields;
    }

    @Override
    public List<Stanza> joinStanzas(BareJid room, Occupant newcomer) {
        return all(each -> each.joinStanzas(room, newcomer));
    }
}
