package org.trestle.feature.jitsi.permissions;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiProtocolConstants;
import org.trestle.feature.jitsi.JitsiService;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Enforces the permissions of participants, such as recording and dialing out. A client reads its permissions from its
 * self-presence and shows the matching buttons. Permissions that come from a token are stored in the occupant's
 * presence. Requests are checked against the session's current token, which a resumption may have replaced since.
 */
public final class PermissionsService implements JitsiService, RoomRules {
    public static final String FILES = "file-upload";

    private static final String ELEMENT = "permissions";
    private static final String RECORDING = "recording";
    private static final String STREAMING = "livestreaming";
    public static final String SUBTITLES = "transcription";
    private static final String CALLS = "outbound-call";
    private static final Element OF_MODERATORS = granted(
            "create-polls",
            FILES,
            "flip",
            STREAMING,
            CALLS,
            RECORDING,
            "send-groupchat",
            "send-private-message",
            "share-video",
            "sip-outbound-call",
            SUBTITLES);

    private @Nullable Rooms rooms;

    private static Element granted(String... names) {
        Element.Builder all = Element.of(ELEMENT, JitsiProtocolConstants.NAMESPACE);
        for (String each : names) {
            all.child(Element.of("p", JitsiProtocolConstants.NAMESPACE)
                    .attribute("name", each)
                    .attribute("val", "true")
                    .build());
        }
        return all.build();
    }

    @Override
    public String label() {
        return ELEMENT;
    }

    @Override
    public @Nullable String type() {
        return null;
    }

    @Override
    public void start(JitsiServiceContext meetings) {
        rooms = meetings.rooms();
    }

    @Override
    public RoomRules inMeetings() {
        return this;
    }

    private static @Nullable Element ofToken(Occupant occupant) {
        return Payload.of(occupant.presence()).child(ELEMENT, JitsiProtocolConstants.NAMESPACE);
    }

    /** Returns the error if the occupant lacks the permission, and otherwise null. It must be called on the node of its session. */
    public static @Nullable StanzaError check(Rooms rooms, BareJid room, Occupant occupant, String permission) {
        Element named =
                rooms.additionsToPresence(room, occupant.jid()).child(ELEMENT, JitsiProtocolConstants.NAMESPACE);
        if (named == null) {
            return occupant.role() == Role.MODERATOR
                    ? null
                    : StanzaError.of(Condition.FORBIDDEN, "only moderators may do this");
        }
        boolean allowed = named.children().stream()
                .anyMatch(each -> permission.equals(each.attribute("name")) && "true".equals(each.attribute("val")));
        return allowed ? null : StanzaError.of(Condition.FORBIDDEN, "your token does not permit " + permission);
    }

    private @Nullable StanzaError check(BareJid room, Occupant occupant, String permission) {
        return check(Objects.requireNonNull(rooms), room, occupant, permission);
    }

    @Override
    public List<Element> selfPresence(Occupant occupant) {
        return occupant.role() == Role.MODERATOR && ofToken(occupant) == null ? List.of(OF_MODERATORS) : List.of();
    }

    @Override
    public @Nullable StanzaError checkRequest(BareJid room, Occupant occupant, Iq request) {
        Element dial = request.child("dial", "urn:xmpp:rayo:1");
        Element recorder = request.child("jibri", "http://jitsi.org/protocol/jibri");
        StanzaError error = dial == null ? null : dialling(room, occupant, dial);
        return error != null || recorder == null ? error : recording(room, occupant, recorder);
    }

    /**
     * Checks the permission for a dial-out request. The request may name only the occupant's own room, because the
     * dial-out gateway joins whichever room is named without passing its lobby or giving its password.
     */
    private @Nullable StanzaError dialling(BareJid room, Occupant occupant, Element dial) {
        for (Element header : dial.children()) {
            if ("JvbRoomName".equalsIgnoreCase(header.attribute("name"))
                    && !room.equals(Jid.parseWithEncodedTenant(String.valueOf(header.attribute("value"))))) {
                return StanzaError.of(Condition.FORBIDDEN, "you may dial out only from your own meeting");
            }
        }
        return check(room, occupant, "jitsi_meet_transcribe".equals(dial.attribute("to")) ? SUBTITLES : CALLS);
    }

    /**
     * Checks the permission for a request to record or live-stream. A stop request need not say which of the two it
     * stops, so the recording permission is accepted for any stop request.
     */
    private @Nullable StanzaError recording(BareJid room, Occupant occupant, Element request) {
        if ("stop".equals(request.attribute("action")) && check(room, occupant, RECORDING) == null) {
            return null;
        }
        return check(
                room, occupant, "file".equalsIgnoreCase(request.attribute("recording_mode")) ? RECORDING : STREAMING);
    }
}
