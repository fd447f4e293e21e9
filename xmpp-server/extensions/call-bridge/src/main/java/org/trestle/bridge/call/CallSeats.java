package org.trestle.bridge.call;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.call.Seat;
import org.trestle.protocol.call.Seat.Role;

/**
 * The admissions to one call, in the order of arrival. A seat is <i>vacant</i> while its holder has no session in the
 * call, as during a reload or after the call has moved. Confined to the bridge's event loop.
 */
final class CallSeats {
    /** How long a vacant seat is kept. */
    static final Duration HELD = Duration.ofMinutes(3);

    /** How long a vacant seat counts toward the call's capacity, and survives the locking of the call. */
    static final Duration RESERVED = Duration.ofSeconds(20);

    /** The mutable form of a {@link Seat}. */
    static final class Entry {
        final String nickname;
        final MissedChat missed = new MissedChat();
        String grant = "";
        Role role = Role.WAITING;
        boolean muted;
        long hand;

        /** The holder's bare JID; empty for a restored seat whose holder has not returned. */
        String account = "";

        @Nullable
        CallParticipant occupant;

        private long vacantSinceNanos;

        private Entry(String nickname) {
            this.nickname = nickname;
        }
    }

    private final LongSupplier nanoTime;
    private final Map<String, Entry> entries = new LinkedHashMap<>();
    private long lastHand;

    CallSeats(List<Seat> restored, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        for (Seat seat : restored) {
            Entry entry = add(seat.nickname());
            entry.grant = seat.grant();
            entry.role = seat.role();
            entry.muted = seat.muted();
            entry.hand = seat.hand();
            lastHand = Math.max(lastHand, seat.hand());
        }
    }

    @Nullable
    Entry find(@Nullable String nickname) {
        return entries.get(nickname);
    }

    /** Returns a copy of the list of matching seats. */
    List<Entry> matching(Predicate<Entry> condition) {
        return entries.values().stream().filter(condition).toList();
    }

    /** Adds a vacant seat in the waiting room. If the call has too many seats, the one that is vacant longest is given up. */
    Entry add(String nickname) {
        if (entries.size() >= Seat.MAX_PER_CALL) {
            matching(entry -> entry.occupant == null).stream()
                    .min((one, other) -> Long.signum(one.vacantSinceNanos - other.vacantSinceNanos))
                    .ifPresent(this::remove);
        }
        Entry entry = new Entry(nickname);
        vacate(entry);
        entries.put(nickname, entry);
        return entry;
    }

    void vacate(Entry entry) {
        entry.occupant = null;
        entry.vacantSinceNanos = nanoTime.getAsLong();
    }

    void remove(Entry entry) {
        entry.occupant = null;
        entries.remove(entry.nickname, entry);
    }

    /** Gives up the seats that have been vacant for longer than this. */
    void expire(Duration limit) {
        entries.values().removeIf(entry -> isVacantFor(entry, limit));
    }

    /** Returns whether the seat counts toward the call's capacity. */
    boolean isTaken(Entry entry) {
        return entry.role != Role.WAITING && !isVacantFor(entry, RESERVED);
    }

    private boolean isVacantFor(Entry entry, Duration limit) {
        return entry.occupant == null && nanoTime.getAsLong() - entry.vacantSinceNanos > limit.toNanos();
    }

    /** Returns the connected guests in the waiting room; the one who has waited longest is first. */
    List<CallParticipant> waiting() {
        List<CallParticipant> waiting = sessions();
        waiting.removeIf(session -> !session.isWaiting());
        return waiting;
    }

    /** Returns a copy of the list of participants and waiting guests. */
    List<CallParticipant> sessions() {
        List<CallParticipant> sessions = new ArrayList<>();
        for (Entry entry : entries.values()) {
            if (entry.occupant != null) {
                sessions.add(entry.occupant);
            }
        }
        return sessions;
    }

    /** Raises or lowers a hand. A hand that is already raised keeps its position. */
    void raiseHand(Entry entry, boolean raised) {
        if (!raised) {
            entry.hand = 0;
        } else if (entry.hand == 0) {
            entry.hand = ++lastHand;
        }
    }

    List<Seat> snapshot() {
        return entries.values().stream()
                .map(entry -> new Seat(entry.nickname, entry.grant, entry.role, entry.muted, entry.hand))
                .toList();
    }
}
