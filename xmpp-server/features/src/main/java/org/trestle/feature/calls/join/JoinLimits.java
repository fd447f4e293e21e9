package org.trestle.feature.calls.join;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.KeyedRateLimiter.Reservation;
import org.trestle.feature.calls.live.CallAdmission.JoinCredentials;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Applies the rate limits of the join API, which make guessing slow but let a whole office join at once. An edge has
 * limits of its own, because a compromised edge could report false client addresses. Thread-safe.
 */
final class JoinLimits {
    private static final int NETWORKS_PER_EDGE = 100;

    /** An attempt that counts as a wrong guess unless it is refunded. */
    record Guess(List<Reservation> reservations) {
        void refund() {
            reservations.forEach(Reservation::refund);
        }
    }

    private final KeyedRateLimiter requests;
    private final KeyedRateLimiter guessesPerNetwork;
    private final KeyedRateLimiter guessesPerEdge;
    private final KeyedRateLimiter passcodesPerCallId;
    private final KeyedRateLimiter guestsPerEdge;

    JoinLimits(LongSupplier nanoTime) {
        requests = new KeyedRateLimiter(CallRates.JOIN_REQUESTS, nanoTime);
        guessesPerNetwork = new KeyedRateLimiter(CallRates.WRONG_CALL_CREDENTIALS, nanoTime);
        guessesPerEdge =
                new KeyedRateLimiter(CallRates.WRONG_CALL_CREDENTIALS.limit().times(NETWORKS_PER_EDGE), nanoTime);
        passcodesPerCallId = new KeyedRateLimiter(CallRates.WRONG_PASSCODES, nanoTime);
        guestsPerEdge = new KeyedRateLimiter(CallRates.GUESTS_PER_EDGE, nanoTime);
    }

    /** Counts a request. Each path has its own allowance. */
    boolean admitsRequest(String path, ConnectionPeer peer) {
        return requests.tryAcquire(path + " " + peer.network());
    }

    /** Counts a guess before it is checked, so that parallel guesses cannot exceed a limit. Returns null at a limit. */
    @Nullable
    Guess reserveGuess(ConnectionPeer peer, JoinCredentials credentials) {
        Guess guess = new Guess(new ArrayList<>());
        if (reserve(guess, guessesPerNetwork, peer.network())
                && reserve(guess, guessesPerEdge, peer.edge())
                && reserve(guess, passcodesPerCallId, credentials.passcodeTarget())) {
            return guess;
        }
        guess.refund();
        return null;
    }

    /** Adds a reservation to a guess. A null key means that the limit does not apply. */
    private static boolean reserve(Guess guess, KeyedRateLimiter limiter, @Nullable String key) {
        if (key == null) {
            return true;
        }
        Reservation reservation = limiter.reserve(key);
        return reservation != null && guess.reservations().add(reservation);
    }

    boolean admitsGuest(ConnectionPeer peer) {
        String edge = peer.edge();
        return edge == null || guestsPerEdge.tryAcquire(edge);
    }
}
