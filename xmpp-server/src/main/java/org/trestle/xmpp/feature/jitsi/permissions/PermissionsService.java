package org.trestle.xmpp.feature.jitsi.permissions;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.jitsi.Jitsi;
import org.trestle.xmpp.feature.jitsi.JitsiService;
import org.trestle.xmpp.feature.jitsi.Meetings;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Role;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;

/**
 * Enforces the permissions of participants. Clients show buttons for the permissions in their self-presence. The
 * permissions of a token are stored in the presence, so that every node knows them.
 */
public final class PermissionsService implements JitsiService, RoomRules {
    public static final String FILES = "file-upload";

    private static final String ELEMENT = "permissions";
    private static final String RECORDING = "recording";
    private static final String STREAMING = "livestreaming";
    private static final String SUBTITLES = "transcription";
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
            SUBTITLES);

    private static Element granted(String... names) {
        Element.Builder all = Element.of(ELEMENT, Jitsi.NAMESPACE);
        for (String each : names) {
            all.child(Element.of("p", Jitsi.NAMESPACE)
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
    public void start(Meetings meetings) {}

    @Override
    public RoomRules inMeetings() {
        return this;
    }

    private static @Nullable Element ofToken(Occupant occupant) {
        return Payload.of(occupant.presence()).child(ELEMENT, Jitsi.NAMESPACE);
    }

    /** Returns the error if the occupant lacks the permission, and otherwise null. */
    public static @Nullable StanzaError check(Occupant occupant, String permission) {
        Element named = ofToken(occupant);
        if (named == null) {
            return occupant.role() == Role.MODERATOR
                    ? null
                    : StanzaError.of(Condition.FORBIDDEN, "only moderators may do this");
        }
        boolean allowed = named.children().stream()
                .anyMatch(each -> permission.equals(each.attribute("name")) && "true".equals(each.attribute("val")));
        return allowed ? null : StanzaError.of(Condition.FORBIDDEN, "your token does not permit " + permission);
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
        return error != null || recorder == null ? error : recording(occupant, recorder);
    }

    /**
     * Checks the permission for a dial-out request. The request may name only the occupant's own room, because the
     * gateway joins the named room and bypasses its lobby and password.
     */
    private static @Nullable StanzaError dialling(BareJid room, Occupant occupant, Element dial) {
        for (Element header : dial.children()) {
            if ("JvbRoomName".equalsIgnoreCase(header.attribute("name"))
                    && !room.equals(Jid.parse(String.valueOf(header.attribute("value"))))) {
                return StanzaError.of(Condition.FORBIDDEN, "you may dial out only from your own meeting");
            }
        }
        return check(occupant, "jitsi_meet_transcribe".equals(dial.attribute("to")) ? SUBTITLES : CALLS);
    }

    /**
     * Checks the permission for a recording request. A stop request need not state the recording mode, so either
     * permission suffices.
     */
    private static @Nullable StanzaError recording(Occupant occupant, Element request) {
        if ("stop".equals(request.attribute("action")) && check(occupant, RECORDING) == null) {
            return null;
        }
        return check(occupant, "file".equalsIgnoreCase(request.attribute("recording_mode")) ? RECORDING : STREAMING);
    }
}
