package org.trestle.feature.muc.protocol;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;

/**
 * Dispatches the data forms that are sent to a room in messages: voice requests, their approvals, and approvals of
 * registrations.
 */
final class RoomFormDispatcher {
    private final VoiceRequestHandler voiceRequests;
    private final RoomRegistrationHandler registration;

    RoomFormDispatcher(VoiceRequestHandler voiceRequests, RoomRegistrationHandler registration) {
        this.voiceRequests = voiceRequests;
        this.registration = registration;
    }

    /** Returns the form in a message if it has one of the supported types, and otherwise null. */
    static @Nullable DataForm in(Message message) {
        Element x = message.child("x", DataForm.NAMESPACE);
        DataForm form = x == null ? null : DataForm.read(x);
        boolean known = form != null
                && List.of(VoiceRequestHandler.TYPE, RoomRegistrationHandler.TYPE)
                        .contains(String.valueOf(form.formType()));
        return known ? form : null;
    }

    @Nullable
    Change handle(LiveRoom live, DataForm form, Jid from, String session, List<Message> outgoing) throws RoomException {
        return RoomRegistrationHandler.TYPE.equals(form.formType())
                ? registration.handleApproval(live, form, from)
                : voiceRequests.handle(live, form, from, session, outgoing);
    }
}
