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
public final class Permissions implements JitsiService, RoomRules {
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
    public void begin(Meetings meetings) {}

    @Override
    public RoomRules inMeetings() {
        return this;
    }

    private static @Nullable Element ofToken(Occupant who) {
        return Payload.of(who.presence()).child(ELEMENT, Jitsi.NAMESPACE);
    }

    /** Returns the error if the occupant lacks the permission, and otherwise null. */
    public static @Nullable StanzaError objection(Occupant who, String permission) {
        Element named = ofToken(who);
        if (named == null) {
            return who.role() == Role.MODERATOR
                    ? null
                    : StanzaError.of(Condition.FORBIDDEN, "only moderators may do this");
        }
        boolean may = named.children().stream()
                .anyMatch(each -> permission.equals(each.attribute("name")) && "true".equals(each.attribute("val")));
        return may ? null : StanzaError.of(Condition.FORBIDDEN, "your token does not permit " + permission);
    }

    @Override
    public List<Element> ownPresence(Occupant who) {
        return who.role() == Role.MODERATOR && ofToken(who) == null ? List.of(OF_MODERATORS) : List.of();
    }

    @Override
    public @Nullable StanzaError asking(BareJid room, Occupant who, Iq request) {
        Element dial = request.child("dial", "urn:xmpp:rayo:1");
        Element recorder = request.child("jibri", "http://jitsi.org/protocol/jibri");
        StanzaError why = dial == null ? null : dialling(room, who, dial);
        return why != null || recorder == null ? why : recording(who, recorder);
    }

    /** Checks the room that the request names, because the gateway joins it and bypasses its lobby and password. */
    private static @Nullable StanzaError dialling(BareJid room, Occupant who, Element dial) {
        for (Element header : dial.children()) {
            if ("JvbRoomName".equalsIgnoreCase(header.attribute("name"))
                    && !room.equals(Jid.parse(String.valueOf(header.attribute("value"))))) {
                return StanzaError.of(Condition.FORBIDDEN, "you may dial out only from your own meeting");
            }
        }
        return objection(who, "jitsi_meet_transcribe".equals(dial.attribute("to")) ? SUBTITLES : CALLS);
    }

    /** A stop request need not state the recording mode, so either permission suffices. */
    private static @Nullable StanzaError recording(Occupant who, Element request) {
        if ("stop".equals(request.attribute("action")) && objection(who, RECORDING) == null) {
            return null;
        }
        return objection(who, "file".equalsIgnoreCase(request.attribute("recording_mode")) ? RECORDING : STREAMING);
    }
}
