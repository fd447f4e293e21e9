package org.trestle.feature.calls.join;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.GuessLimiter;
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
        /** Stands for credentials that cannot be guessed. */
        static final Guess NONE = new Guess(List.of());

        void refund() {
            reservations.forEach(Reservation::refund);
        }
    }

    private final Function<JoinCredentials, @Nullable String> passcodeTarget;
    private final KeyedRateLimiter requests;
    private final GuessLimiter guessesPerNetwork;
    private final GuessLimiter guessesPerEdge;
    private final GuessLimiter passcodesPerCallId;
    private final KeyedRateLimiter guestsPerCall;
    private final KeyedRateLimiter guestsPerNetwork;
    private final KeyedRateLimiter guestsPerEdge;

    /** @param passcodeTarget returns the key under which a guess at a passcode is counted, or null if there is no such guess */
    JoinLimits(Function<JoinCredentials, @Nullable String> passcodeTarget, LongSupplier nanoTime) {
        this.passcodeTarget = passcodeTarget;
        requests = new KeyedRateLimiter(CallRates.JOIN_REQUESTS, nanoTime);
        guessesPerNetwork = new GuessLimiter(CallRates.WRONG_CALL_CREDENTIALS, nanoTime);
        guessesPerEdge = new GuessLimiter(
                CallRates.WRONG_CALL_CREDENTIALS,
                CallRates.WRONG_CALL_CREDENTIALS.limit().times(NETWORKS_PER_EDGE),
                nanoTime);
        passcodesPerCallId = new GuessLimiter(CallRates.WRONG_PASSCODES, nanoTime);
        guestsPerCall = new KeyedRateLimiter(CallRates.GUESTS_PER_CALL, nanoTime);
        guestsPerNetwork = new KeyedRateLimiter(CallRates.GUESTS_PER_NETWORK, nanoTime);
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
        if (reserve(guess, guessesPerNetwork, peer.network(), credentials)
                && reserve(guess, guessesPerEdge, peer.edge(), credentials)
                && reserve(guess, passcodesPerCallId, passcodeTarget.apply(credentials), credentials)) {
            return guess;
        }
        guess.refund();
        return null;
    }

    /** Adds a reservation to a guess. A null key means that the limit does not apply. */
    private static boolean reserve(
            Guess guess, GuessLimiter limiter, @Nullable String key, JoinCredentials credentials) {
        if (key == null) {
            return true;
        }
        Reservation reservation = limiter.reserve(key, credentials.guessedValue());
        return reservation != null && guess.reservations().add(reservation);
    }

    boolean hasSpareGuess(ConnectionPeer peer) {
        return guessesPerNetwork.hasSpareGuess(peer.network());
    }

    /** Counts a new guest account. The narrowest limit comes first, so that one link cannot use up the wider ones. */
    boolean admitsGuest(ConnectionPeer peer, String call) {
        String edge = peer.edge();
        return guestsPerCall.tryAcquire(peer.network() + " " + call)
                && guestsPerNetwork.tryAcquire(peer.network())
                && (edge == null || guestsPerEdge.tryAcquire(edge));
    }
}
