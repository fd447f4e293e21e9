package org.trestle.feature.jitsi.permissions;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * A participant's request to dial out (XEP-0327). The gateway trusts its headers, and copies them into its SIP request.
 *
 * <p>The server therefore drops all headers except the room and its password, and names the initiator only from the
 * caller's own token.
 */
record DialRequest(Element dial) {
    private static final String NAMESPACE = "urn:xmpp:rayo:1";
    private static final String ROOM = "JvbRoomName";
    private static final String PASSWORD = "JvbRoomPassword";
    private static final String TRANSCRIBER = "jitsi_meet_transcribe";

    static @Nullable DialRequest in(Iq request) {
        Element dial = request.child("dial", NAMESPACE);
        return dial == null ? null : new DialRequest(dial);
    }

    boolean isTranscription() {
        return TRANSCRIBER.equals(destination());
    }

    /** Spells the transcriber's name as the gateway does, which would otherwise dial it as a number. */
    private @Nullable String destination() {
        String to = dial.attribute("to");
        return TRANSCRIBER.equalsIgnoreCase(to) ? TRANSCRIBER : to;
    }

    /** Returns whether the request names this room and no other. The gateway joins whichever room is named. */
    boolean isFor(BareJid room) {
        List<String> named = values(ROOM);
        return !named.isEmpty() && named.stream().allMatch(each -> room.equals(Jid.parseWithEncodedTenant(each)));
    }

    private List<String> values(String header) {
        return dial.children().stream()
                .filter(each -> header.equalsIgnoreCase(each.attribute("name")))
                .map(each -> String.valueOf(each.attribute("value")))
                .toList();
    }

    /** Builds the request for the focus. Of the client's headers, it keeps only the password. {@code identity} is that of the token. */
    Element forwarded(BareJid room, @Nullable Element identity) {
        Element user = identity == null ? null : identity.child("user", Namespaces.CLIENT);
        return Element.of("dial", NAMESPACE)
                .attribute("from", oneLine(dial.attribute("from")))
                .attribute("to", oneLine(destination()))
                .child(header("X-outbound-call-initiator-user", text(user, "id")))
                .child(header("X-outbound-call-initiator-group", text(identity, "group")))
                .child(header(ROOM, room.toString()))
                .child(header(PASSWORD, values(PASSWORD).stream().findFirst().orElse(null)))
                .build();
    }

    private static @Nullable String text(@Nullable Element parent, String name) {
        Element child = parent == null ? null : parent.child(name, Namespaces.CLIENT);
        return child == null ? null : child.text();
    }

    private static @Nullable Element header(String name, @Nullable String value) {
        return value == null
                ? null
                : Element.of("header", NAMESPACE)
                        .attribute("name", name)
                        .attribute("value", oneLine(value))
                        .build();
    }

    /** A line break would start another SIP header. */
    private static @Nullable String oneLine(@Nullable String value) {
        return value == null ? null : value.replace('\r', ' ').replace('\n', ' ');
    }
}
