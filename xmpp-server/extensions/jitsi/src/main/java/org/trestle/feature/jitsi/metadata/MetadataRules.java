package org.trestle.feature.jitsi.metadata;

import java.time.format.DateTimeFormatter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.jitsi.JitsiServiceContext;
import org.trestle.feature.jitsi.JsonMeetingData;
import org.trestle.feature.jitsi.JsonMessage;
import org.trestle.feature.jitsi.permissions.PermissionsService;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Login;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider.Service;
import tools.jackson.core.JsonGenerator;

/**
 * Sends the room metadata to a joining participant before its self-presence. It includes the STUN and TURN servers,
 * because the client does not request them separately. These rules also enforce the metadata's restriction of the chat.
 */
record MetadataRules(RoomMetadataService service, JitsiServiceContext meetings, JsonMeetingData data)
        implements RoomRules {
    /** Jitsi's client shows a body of any namespace. */
    private static final ElementFilter BODY = new ElementFilter(List.of("body"), element -> true);

    @Override
    public List<Stanza> joinStanzas(BareJid room, Occupant newcomer) {
        return meetings.message(service, room, newcomer, JsonMessage.of(room, json -> {
            json.writeStringProperty("type", RoomMetadataService.TYPE);
            json.writeObjectPropertyStart("metadata");
            for (var each : service.withSettings(room, data.get(room)).entrySet()) {
                json.writeName(each.getKey());
                Json.write(json, each.getValue());
            }
            services(json, newcomer.jid());
            json.writeEndObject();
        }));
    }

    @Override
    public @Nullable StanzaError checkMessage(BareJid room, Occupant user, Message message) {
        return BODY.isIn(message.content())
                ? service.checkRestriction(room, user, "groupChatRestricted", PermissionsService.CHAT)
                : null;
    }

    private void services(JsonGenerator json, Jid participant) {
        ExtDiscoServiceProvider offered = meetings.services(participant);
        var logins = offered.logins(
                participant.bare().toString(), meetings.loginReference(participant), meetings.relayPayer(participant));
        json.writeArrayPropertyStart("services");
        for (Service each : offered.services()) {
            Login login = each.type().equals("stun") ? null : logins.of(each);
            if (login == null && !each.type().equals("stun")) {
                continue; // Skip a TURN server for which there are no credentials.
            }
            json.writeStartObject();
            json.writeStringProperty("type", each.type());
            json.writeStringProperty("transport", each.transport());
            json.writeStringProperty("host", each.withUrlHost().host());
            json.writeStringProperty("port", Integer.toString(each.port()));
            if (login != null) {
                json.writeStringProperty("restricted", "1");
                json.writeStringProperty("username", login.username());
                json.writeStringProperty("password", login.password());
                if (login.expires() != null) {
                    json.writeStringProperty("expires", DateTimeFormatter.ISO_INSTANT.format(login.expires()));
                }
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
