package org.trestle.feature.calls.live;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.Seat;

/**
 * The admissions of a call and the state of its waiting room.
 *
 * @param seats the seats in the order of admission; null in old rows
 * @param waiting the number of guests who are connected and wait for admission
 * @param waitingRoom whether a moderator has turned the waiting room on or off; null if the space's setting applies
 * @param kept the replaced grants that keep their seats; {@link LiveCall} encodes them after its other fields
 */
public record Seating(
        @Nullable List<Seat> seats, int waiting, @Nullable Boolean waitingRoom, KeptGrants kept) {
    static final Seating EMPTY = new Seating(List.of(), 0, null, KeptGrants.NONE);
    static final Seating UNKNOWN = new Seating(null, 0, null, KeptGrants.NONE);

    public Seating {
        seats = seats == null ? null : List.copyOf(seats);
    }

    public Seating withSeats(@Nullable List<Seat> value, int waitingNow) {
        return new Seating(value, waitingNow, waitingRoom, kept);
    }

    public Seating withWaitingRoom(boolean on) {
        return new Seating(seats, waiting, on, kept);
    }

    Seating withKept(KeptGrants value) {
        return new Seating(seats, waiting, waitingRoom, value);
    }

    boolean hasSeat(String nickname) {
        return seats != null && seats.stream().anyMatch(seat -> seat.nickname().equals(nickname));
    }

    void write(DataOutputStream out) throws IOException {
        out.writeBoolean(waitingRoom != null);
        out.writeBoolean(Boolean.TRUE.equals(waitingRoom));
        out.writeInt(waiting);
        out.writeBoolean(seats != null);
        if (seats != null) {
            out.writeInt(seats.size());
            for (Seat seat : seats) {
                seat.write(out);
            }
        }
    }

    static Seating read(DataInputStream in) throws IOException {
        boolean switched = in.readBoolean();
        boolean on = in.readBoolean();
        int waiting = in.readInt();
        return new Seating(
                in.readBoolean() ? LiveCall.list(in, Seat::read) : null,
                waiting,
                switched ? on : null,
                KeptGrants.NONE);
    }
}
