package org.trestle.node.bridge.call;

import org.trestle.xmpp.feature.calls.live.AdmissionTicket;
import org.trestle.xmpp.jid.FullJid;

/** A client's session in a call, from its join until it leaves or rejoins. Confined to the bridge's event loop. */
public final class CallParticipant {
    private final FullJid jid;
    private final AdmissionTicket ticket;
    private ParticipantState state;
    long lastHeardNanos;

    CallParticipant(FullJid jid, AdmissionTicket ticket, ParticipantState state) {
        this.jid = jid;
        this.ticket = ticket;
        this.state = state;
    }

    /** Returns the client's real JID, which other participants never see. */
    public FullJid jid() {
        return jid;
    }

    /** Returns the resource of the participant's JID in the call. It stays the same when the participant rejoins. */
    public String nickname() {
        return ticket.nickname();
    }

    /** Returns the ID of this participant's session in the call. Every rejoin starts a session with a new ID. */
    public String session() {
        return ticket.nonce();
    }

    public boolean isOwner() {
        return ticket.owner();
    }

    public ParticipantState state() {
        return state;
    }

    void state(ParticipantState value) {
        state = value;
    }

    AdmissionTicket ticket() {
        return ticket;
    }
}
