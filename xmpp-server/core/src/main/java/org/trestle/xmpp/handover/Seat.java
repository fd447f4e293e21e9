package org.trestle.xmpp.handover;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Set;
import java.util.TreeSet;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.lease.Lease;

/** What the instances of a bridge know of one full JID in one call. It is a mutable copy of a row, and belongs to a {@link CallRecord}. */
final class Seat {
    /** Rows store these names. */
    enum State {
        /** The bridge has received the join, and has not answered it. The user may be in a waiting room. */
        JOINING,
        PRESENT,
        /** The seat remains until every instance that may have missed the departure has received it. */
        LEFT
    }

    final Jid user;
    /** The occupant JID, or the requested one while the join is unanswered. */
    Jid address;

    State state = State.JOINING;
    /** The instance that has caused the state. */
    String instance = BridgeInstances.NONE;
    /** The position in the order of the confirmed joins. */
    long order;
    /** Whether the user is a session of this cluster, which alone has the presence that can be repeated. */
    boolean isLocal;

    String password = "";
    /** The role that the participant should have. It differs from the granted one until a successor has restored it. */
    String role = "";

    String grantedRole = "";
    String affiliation = "";
    String grantedAffiliation = "";
    /** Whether the confirming instance has created the room for this join. */
    boolean hasCreatedRoom;
    /** Whether the user has left and joined again, so that another instance may still have it in an earlier room of this name. */
    boolean hasRejoined;
    /** The latest successor that has received the repeated join. */
    String offeredTo = BridgeInstances.NONE;

    String refusedBy = BridgeInstances.NONE;
    HandoverOutcome outcome = HandoverOutcome.TAKEN_BACK;
    /** The successor to whose handover the outcome belongs. */
    String outcomeInstance = BridgeInstances.NONE;
    /** The names of the connectors whose programs may have this participant in memory. */
    final Set<String> knownTo = new TreeSet<>();

    Instant changed;

    Seat(Jid user, Jid address, Instant changed) {
        this.user = user;
        this.address = address;
        this.changed = changed;
    }

    boolean isPresent() {
        return state == State.PRESENT;
    }

    boolean isPresentAt(String at) {
        return isPresent() && instance.equals(at);
    }

    /** Returns whether the participant is in the call, and this successor has not confirmed that. */
    boolean isAwaitedBy(String successor) {
        return isPresent() && !instance.equals(successor);
    }

    /** Returns whether a successor gets this participant's earlier departure before its join. */
    boolean mustLeaveFirst(String successor) {
        return hasRejoined && isAwaitedBy(successor);
    }

    /** Returns whether the join, and thus its password, was recorded before its confirmation. */
    boolean hasKnownJoin() {
        return state == State.JOINING && !instance.isEmpty();
    }

    boolean isModerator() {
        return role.equals("moderator") || Muc.rank(affiliation) > 0;
    }

    boolean hasOtherRole() {
        return isPresent() && Muc.rank(grantedRole) != Muc.rank(role);
    }

    boolean hasHigherRole() {
        return isPresent() && Muc.rank(grantedRole) > Muc.rank(role);
    }

    void setOutcome(HandoverOutcome result, String successor) {
        outcome = result;
        outcomeInstance = successor;
    }

    /** Notes a change, and adds the instances that have been active since the previous one. */
    void touch(Lease lease, Instant now) {
        if (lease.holder() != null) {
            knownTo.add(lease.holder().instance().name());
        }
        lease.history().stream()
                .filter(each -> !each.time().isBefore(changed)
                        || BridgeInstances.idOf(each.session()).equals(instance))
                .forEach(each -> knownTo.add(each.instance().name()));
        changed = now;
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(user.toString());
        out.writeUTF(address.toString());
        out.writeLong(changed.toEpochMilli());
        out.writeUTF(state.name());
        out.writeUTF(instance);
        out.writeLong(order);
        out.writeBoolean(isLocal);
        out.writeUTF(password);
        out.writeUTF(role);
        out.writeUTF(grantedRole);
        out.writeUTF(affiliation);
        out.writeUTF(grantedAffiliation);
        out.writeBoolean(hasCreatedRoom);
        out.writeBoolean(hasRejoined);
        out.writeUTF(offeredTo);
        out.writeUTF(refusedBy);
        out.writeUTF(outcome.name());
        out.writeUTF(outcomeInstance);
        VersionedEncoding.writeTexts(out, knownTo);
    }

    static Seat read(DataInputStream in) throws IOException {
        Seat seat = new Seat(Jid.of(in.readUTF()), Jid.of(in.readUTF()), Instant.ofEpochMilli(in.readLong()));
        seat.state = State.valueOf(in.readUTF());
        seat.instance = in.readUTF();
        seat.order = in.readLong();
        seat.isLocal = in.readBoolean();
        seat.password = in.readUTF();
        seat.role = in.readUTF();
        seat.grantedRole = in.readUTF();
        seat.affiliation = in.readUTF();
        seat.grantedAffiliation = in.readUTF();
        seat.hasCreatedRoom = in.readBoolean();
        seat.hasRejoined = in.readBoolean();
        seat.offeredTo = in.readUTF();
        seat.refusedBy = in.readUTF();
        seat.outcome = HandoverOutcome.valueOf(in.readUTF());
        seat.outcomeInstance = in.readUTF();
        VersionedEncoding.readTexts(in, seat.knownTo);
        return seat;
    }
}
