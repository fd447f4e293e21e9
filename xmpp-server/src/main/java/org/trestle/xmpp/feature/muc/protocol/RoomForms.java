package org.trestle.xmpp.feature.muc.protocol;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Refused;
import org.trestle.xmpp.form.DataForm;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.xml.Element;

/**
 * Dispatches the data forms that are sent to a room in messages: voice requests, their approvals, and approvals of
 * registrations.
 */
final class RoomForms {
    private final VoiceRequests voices;
    private final Registration registration;

    RoomForms(VoiceRequests voices, Registration registration) {
        this.voices = voices;
        this.registration = registration;
    }

    /** Returns the form in a message if it has one of the supported types, and otherwise null. */
    static @Nullable DataForm in(Message message) {
        Element x = message.child("x", DataForm.NAMESPACE);
        DataForm form = x == null ? null : DataForm.read(x);
        boolean known = form != null
                && List.of(VoiceRequests.TYPE, Registration.TYPE).contains(String.valueOf(form.formType()));
        return known ? form : null;
    }

    @Nullable
    Change take(LiveRoom live, DataForm form, Jid from, String session, List<Message> afterwards) throws Refused {
        return Registration.TYPE.equals(form.formType())
                ? registration.answered(live, form, from)
                : voices.take(live, form, from, session, afterwards);
    }
}
