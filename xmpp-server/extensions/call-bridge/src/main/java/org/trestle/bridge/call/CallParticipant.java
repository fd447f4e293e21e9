package org.trestle.bridge.call;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.AdmissionTicket;
import org.trestle.protocol.call.Seat.Role;
import org.trestle.protocol.jid.FullJid;

/** A client's session in a call or in its waiting room, from its join until it leaves or rejoins. Confined to the bridge's event loop. */
public final class CallParticipant {
    private final FullJid jid;
    private final AdmissionTicket ticket;
    private ParticipantState state;

    final CallSeats.Entry seat;
    final String receipt;

    /** The name under which moderators see a waiting guest. It is fixed, so that the guest cannot flood them with lists. */
    final String nameOnArrival;

    /** Whether the seat is kept if this session ends without an explicit {@code <leave/>}. */
    final boolean holdsSeat;

    long lastHeardNanos;

    /** The ID of the bridge's last ping. It is random, so that another participant cannot provoke an error with it. */
    @Nullable
    String pingId;

    CallParticipant(CallEntrance.Request request, CallSeats.Entry seat, long nowNanos) {
        this.jid = request.client();
        this.ticket = request.ticket();
        this.state = request.state();
        this.receipt = request.receipt();
        this.holdsSeat = request.holdsSeat();
        this.nameOnArrival = state.name();
        this.seat = seat;
        this.lastHeardNanos = nowNanos;
    }

    /** Returns the client's real JID, whose account only moderators see. */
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
        return seat.role == Role.OWNER;
    }

    boolean isModerator() {
        return seat.role == Role.MODERATOR || isOwner();
    }

    boolean isWaiting() {
        return seat.role == Role.WAITING;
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
