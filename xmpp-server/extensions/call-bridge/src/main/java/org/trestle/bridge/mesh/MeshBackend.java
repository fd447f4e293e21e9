package org.trestle.bridge.mesh;

import org.trestle.bridge.call.CallMedia;
import org.trestle.bridge.call.CallParticipant;
import org.trestle.bridge.call.HostedCall;
import org.trestle.bridge.call.MediaBackend;
import org.trestle.protocol.stanza.Iq;

/**
 * Hosts calls without a media server. Each pair of participants negotiates a Jingle session through the bridge, which
 * checks and forwards the requests but never sees the media.
 */
public final class MeshBackend implements MediaBackend, CallMedia {
    /** Each participant uploads its video once per other participant, which limits the size of a call. */
    private static final int MAX_PARTICIPANTS = 6;

    private static final int MAX_RESPONSE_BYTES = 1024;

    @Override
    public String mode() {
        return "mesh";
    }

    @Override
    public int capacity() {
        return MAX_PARTICIPANTS;
    }

    @Override
    public CallMedia open(HostedCall call) {
        return this;
    }

    @Override
    public void forward(HostedCall call, CallParticipant from, CallParticipant to, Iq iq) {
        String objection = iq.isRequest() ? JingleValidator.objection(iq) : null;
        if (objection != null) {
            call.refuseInvalid(from, iq, "the session description is malformed: " + objection);
        } else if (iq.isRequest() || iq.payload().length <= MAX_RESPONSE_BYTES) {
            call.send(iq.withFrom(call.occupantJid(from)).withTo(to.jid()));
        }
    }

    @Override
    public void close() {}
}
