package org.trestle.turn.credentials;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.turn.relay.RelayCredentials;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.stun.LongTermKey;
import org.trestle.turn.stun.PasswordAlgorithm;

/**
 * Looks up credentials for a relay in the current {@link CredentialSnapshot}. For a time-limited username
 * ({@code expiry:name}), quotas are charged to {@code name}, so that a user does not get a new quota with each set of
 * credentials. Thread-safe.
 */
public final class SnapshotCredentialLookup implements RelayCredentials {
    private static final CredentialRefusal LOGIN_REVOKED = new CredentialRefusal(
            CredentialRefusalCause.REVOKED,
            "the login that obtained it was revoked; its user gets new credentials after logging in again");

    private final Supplier<CredentialSnapshot> snapshot;
    private final RevokedLogins revokedLogins;
    private final String realm;
    private final LongSupplier clock;
    private volatile UserHashIndex hashes;

    /**
     * The static users of one snapshot, indexed by USERHASH. Time-limited usernames cannot be indexed because they are
     * not known in advance.
     */
    private record UserHashIndex(CredentialSnapshot snapshot, Map<String, StaticUser> users) {}

    /** @param clock the wall clock in milliseconds since 1970 */
    public SnapshotCredentialLookup(
            Supplier<CredentialSnapshot> snapshot, RevokedLogins revokedLogins, String realm, LongSupplier clock) {
        this.revokedLogins = revokedLogins;
        this.snapshot = snapshot;
        this.realm = realm;
        this.clock = clock;
        this.hashes = new UserHashIndex(CredentialSnapshot.EMPTY, Map.of());
    }

    @Override
    public LookupResult byName(byte[] username) {
        String name = new String(username, StandardCharsets.UTF_8);
        CredentialSnapshot now = snapshot.get();
        Instant moment = Instant.ofEpochMilli(clock.getAsLong());
        List<PasswordCandidate> candidates = now.candidates(name, moment);
        List<Key> validKeys = new ArrayList<>(candidates.size());
        List<RetiredKey> retired = new ArrayList<>();
        TimeLimitedUsername withLogin = withLogin(now, name);
        boolean loggedOut = withLogin != null && revokedLogins.contains(withLogin);
        for (PasswordCandidate candidate : candidates) {
            Key key = new PasswordKey(username, realm, candidate);
            var refusal = loggedOut ? LOGIN_REVOKED : candidate.refusal();
            if (refusal == null) {
                validKeys.add(key);
            } else {
                retired.add(new RetiredKey(key, reason(refusal.cause()), refusal.message()));
            }
        }
        if (validKeys.isEmpty()) {
            var mismatch = now.mismatch(name, moment);
            return new UnknownUser(reason(mismatch.cause()), mismatch.message(), retired);
        }
        return new KnownUser(name, payer(now, name), validKeys, retired, Long.MAX_VALUE);
    }

    @Override
    public boolean hasRevokedLogin(String username) {
        TimeLimitedUsername withLogin = withLogin(snapshot.get(), username);
        return withLogin != null && revokedLogins.containsAllocated(withLogin);
    }

    /** Returns the parsed username if it refers to a login, and otherwise null. */
    private static @Nullable TimeLimitedUsername withLogin(CredentialSnapshot snapshot, String username) {
        TimeLimitedUsername parsed =
                snapshot.users().containsKey(username) ? null : TimeLimitedUsername.parse(username);
        return parsed == null || parsed.login().isEmpty() ? null : parsed;
    }

    @Override
    public String mismatch(String username) {
        return snapshot.get()
                .mismatch(username, Instant.ofEpochMilli(clock.getAsLong()))
                .message();
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Comparing by identity suffices: snapshots are immutable.
    public LookupResult byHash(byte[] userHash) {
        CredentialSnapshot now = snapshot.get();
        UserHashIndex known = hashes;
        if (known.snapshot() != now) {
            known = hash(now);
            hashes = known;
        }
        StaticUser user = known.users().get(text(userHash));
        return user == null
                ? new UnknownUser(RelayRefusal.UNKNOWN_USER, "no user has this USERHASH", List.of())
                : byName(user.name().getBytes(StandardCharsets.UTF_8));
    }

    private UserHashIndex hash(CredentialSnapshot now) {
        Map<String, StaticUser> users = new HashMap<>();
        now.users().values().forEach(user -> users.put(text(LongTermKey.userHash(user.name(), realm)), user));
        return new UserHashIndex(now, users);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static Principal payer(CredentialSnapshot snapshot, String name) {
        TimeLimitedUsername limited = snapshot.users().containsKey(name) ? null : TimeLimitedUsername.parse(name);
        return limited == null ? Principal.component(name) : RelayShare.payerOf(limited);
    }

    private static RelayRefusal reason(CredentialRefusalCause cause) {
        return switch (cause) {
            case UNKNOWN_USER -> RelayRefusal.UNKNOWN_USER;
            case WRONG_PASSWORD -> RelayRefusal.WRONG_PASSWORD;
            case EXPIRED -> RelayRefusal.EXPIRED;
            case CLOCK_OFF -> RelayRefusal.CLOCK_OFF;
            case OLD_KEY -> RelayRefusal.RETIRED_KEY;
            case REVOKED -> RelayRefusal.REVOKED;
            case SWITCHED_OFF -> RelayRefusal.SWITCHED_OFF;
        };
    }

    /** The long-term keys of one password, derived on demand. */
    private record PasswordKey(byte[] username, String realm, PasswordCandidate candidate) implements Key {
        @Override
        public String label() {
            return candidate.epoch() == 0 ? "static user" : "epoch " + candidate.epoch();
        }

        @Override
        public byte @Nullable [] bytes(PasswordAlgorithm algorithm) {
            return LongTermKey.of(algorithm, username, realm, candidate.password());
        }

        @Override
        public String toString() {
            return label();
        }
    }
}
