package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.form.Field.Kind;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Handles voice requests from visitors and their approval by moderators (XEP-0045 7.13, 8.6). */
final class VoiceRequestHandler {
    static final String TYPE = MucElements.NAMESPACE + "#request";
    private static final String ROLE = "muc#role";
    private static final String JID = "muc#jid";
    private static final String NICK = "muc#roomnick";
    private static final String ALLOW = "muc#request_allow";

    private final RoomAdminHandler adminHandler;

    VoiceRequestHandler(RoomAdminHandler adminHandler) {
        this.adminHandler = adminHandler;
    }

    /** Forwards a voice request to all moderators, or applies a moderator's answer to such a request. */
    @Nullable
    Change handle(LiveRoom live, DataForm form, Jid from, String session, List<Message> outgoing) throws RoomException {
        RoomPresenceHandler.room(live);
        Occupant sender = live.occupantOf(session);
        if (sender == null) {
            throw new RoomException(RoomPresenceHandler.notAnOccupant());
        }
        String answer = form.value(ALLOW);
        if (answer == null) {
            for (Occupant each : live.occupants()) {
                if (each.role() == Role.MODERATOR) {
                    outgoing.add(Message.of(
                            Message.Type.NORMAL,
                            live.address(),
                            each.jid(),
                            approvalForm(sender).element()));
                }
            }
            return null;
        }
        RoomException.when(sender.role() != Role.MODERATOR, Condition.FORBIDDEN, "only moderators may grant voice");
        if (!answer.equals("1") && !answer.equals("true")) {
            return null;
        }
        Element item = Element.of("item", MucElements.ADMIN)
                .attribute("nick", form.value(NICK))
                .attribute("role", Role.PARTICIPANT.value())
                .build();
        return adminHandler.set(
                live, Element.of("query", MucElements.ADMIN).child(item).build(), from, session, new ArrayList<>());
    }

    private static DataForm approvalForm(Occupant visitor) {
        return DataForm.of(
                DataForm.Type.FORM,
                TYPE,
                "Voice request",
                "To grant voice to this occupant, approve the request.",
                List.of(
                        Field.of(Kind.TEXT_SINGLE, ROLE, "Requested role", Role.PARTICIPANT.value()),
                        Field.of(Kind.JID_SINGLE, JID, "Address", visitor.jid().toString()),
                        Field.of(Kind.TEXT_SINGLE, NICK, "Room nickname", visitor.nick()),
                        Field.of(Kind.BOOLEAN, ALLOW, "Grant voice", "0")));
    }
}
