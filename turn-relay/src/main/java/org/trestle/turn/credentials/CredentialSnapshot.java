package org.trestle.turn.credentials;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;

/**
 * An immutable snapshot of all TURN credentials. A change creates a new snapshot, which applies from the next request
 * on.
 *
 * @param users the static users by name
 * @param keys the shared keys, newest first, including retired keys
 * @param revoked the revocations of time-limited credentials by user name
 * @param timeLimited whether time-limited credentials are issued and accepted; disabling them leaves the keys unchanged
 */
public record CredentialSnapshot(
        Map<String, StaticUser> users,
        List<TurnRestSharedSecret> keys,
        Map<String, Revocation> revoked,
        boolean timeLimited) {

    /**
     * The largest clock difference that is considered plausible. If credentials expired less than this long ago, the
     * refusal suggests that the issuer's clock may be behind.
     */
    public static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

    /**
     * The maximum number of shared keys, including retired keys. The limit bounds CPU time, because checking a
     * time-limited username costs one HMAC per key.
     */
    public static final int MAX_KEYS = 8;

    private static final String DISABLED_MESSAGE =
            "time-limited credentials are switched off (\"turn short_term_credentials_mode enable\")";

    /** A snapshot that accepts no credentials. */
    public static final CredentialSnapshot EMPTY = new CredentialSnapshot(Map.of(), List.of(), Map.of());

    public CredentialSnapshot {
        users = Map.copyOf(users);
        keys = keys.stream()
                .sorted(Comparator.comparingInt(TurnRestSharedSecret::epoch).reversed())
                .toList();
        revoked = Map.copyOf(revoked);
    }

    /** Creates a snapshot with time-limited credentials enabled. */
    public CredentialSnapshot(
            Map<String, StaticUser> users, List<TurnRestSharedSecret> keys, Map<String, Revocation> revoked) {
        this(users, keys, revoked, true);
    }

    /** Creates a snapshot that contains only static users. */
    public static CredentialSnapshot of(List<StaticUser> users) {
        Map<String, StaticUser> byName = new HashMap<>();
        users.forEach(user -> byName.put(user.name(), user));
        return new CredentialSnapshot(byName, List.of(), Map.of());
    }

    /**
     * Returns the possible passwords for {@code username}, most likely first, or an empty list if the user is unknown.
     * The first password that matches the request determines the result.
     */
    public List<PasswordCandidate> candidates(String username, Instant now) {
        StaticUser user = users.get(username);
        if (user != null) {
            return List.of(new PasswordCandidate(user.password(), null, 0));
        }
        TimeLimitedUsername name = TimeLimitedUsername.parse(username);
        if (name == null || keys.isEmpty()) {
            return List.of();
        }
        List<PasswordCandidate> candidates = new ArrayList<>(keys.size());
        for (TurnRestSharedSecret key : keys) {
            CredentialRefusal refusal = refusal(name, key, now);
            candidates.add(
                    new PasswordCandidate(TimeLimitedUsername.password(key.secret(), username), refusal, key.epoch()));
        }
        return candidates;
    }

    /** Explains the refusal of a request whose MESSAGE-INTEGRITY matches none of the {@link #candidates}. */
    public CredentialRefusal mismatch(String username, Instant now) {
        if (users.containsKey(username)) {
            return new CredentialRefusal(
                    CredentialRefusalCause.WRONG_PASSWORD,
                    "the user is known, the password is wrong (\"turn credentials add\" sets it)");
        }
        TimeLimitedUsername name = TimeLimitedUsername.parse(username);
        if (name == null) {
            return new CredentialRefusal(
                    CredentialRefusalCause.UNKNOWN_USER,
                    "there is no such user, and the username is not of the form expiry:name (see \"turn "
                            + "credentials list\")");
        }
        if (keys.isEmpty()) {
            return new CredentialRefusal(
                    CredentialRefusalCause.UNKNOWN_USER,
                    "the username is time-limited, but there is no shared key (\"turn credentials "
                            + "rotate\" creates one)");
        }
        String expiryNote = now.isAfter(name.expiry()) ? "; it also expired " + ago(name.expiry(), now) : "";
        return new CredentialRefusal(
                CredentialRefusalCause.WRONG_PASSWORD,
                "the username is time-limited, but the password was not derived from any known key " + "(epochs "
                        + epochs() + ")" + expiryNote + ": check the key of the program that issued it");
    }

    /**
     * Issues credentials for {@code name} with the newest valid key. Returns null if there is no valid key or
     * time-limited credentials are disabled.
     */
    public @Nullable IssuedCredentials issue(String name, Duration lifetime, Instant now) {
        return issue(name, "", "", lifetime, now);
    }

    /** Issues credentials with the login and the share of a {@link TimeLimitedUsername}. */
    public @Nullable IssuedCredentials issue(String name, String login, String share, Duration lifetime, Instant now) {
        TurnRestSharedSecret newest = newest();
        if (newest == null || !timeLimited) {
            return null;
        }
        Instant expires = Instant.ofEpochSecond(now.plus(lifetime).getEpochSecond());
        Revocation last = revoked.get(name);
        String username =
                new TimeLimitedUsername(expires, last == null ? 0 : last.generation(), name, login, share).username();
        return new IssuedCredentials(
                username, TimeLimitedUsername.password(newest.secret(), username), expires, newest.epoch());
    }

    /** Returns the {@link RelayShare} for new credentials of this user. */
    public String shareOf(Principal user) {
        TurnRestSharedSecret newest = newest();
        return newest == null ? "" : RelayShare.of(user, newest);
    }

    /** Returns the key used to issue credentials, or null if there is none. */
    public @Nullable TurnRestSharedSecret newest() {
        return keys.stream().filter(TurnRestSharedSecret::valid).findFirst().orElse(null);
    }

    /**
     * Checks a time-limited username whose password matches {@code key}. Returns the reason to refuse it anyway, such
     * as expiry, revocation or a retired key, or null if it is valid.
     */
    private @Nullable CredentialRefusal refusal(TimeLimitedUsername name, TurnRestSharedSecret key, Instant now) {
        if (!key.valid()) {
            return retiredKeyRefusal(key);
        }
        // If the credentials are both expired and revoked, report the revocation. A revocation ends calls in progress,
        // whereas expiry does not.
        boolean expired = now.isAfter(name.expiry());
        Revocation last = revoked.get(name.name());
        if (last == null || !last.refuses(name.generation(), key.epoch())) {
            if (!timeLimited) {
                return new CredentialRefusal(
                        CredentialRefusalCause.SWITCHED_OFF,
                        (expired ? "the credential has expired, and " : "the credential is otherwise valid, but ")
                                + DISABLED_MESSAGE);
            }
            return expired ? expiryRefusal(name, now) : null;
        }
        return new CredentialRefusal(
                CredentialRefusalCause.REVOKED,
                "its user was revoked: newly issued credentials are valid and have generation " + last.generation()
                        + " in the username; a program that issues credentials needs that generation (\"turn "
                        + "credentials list\") or a newer key");
    }

    private static CredentialRefusal expiryRefusal(TimeLimitedUsername name, Instant now) {
        Duration since = Duration.between(name.expiry(), now);
        if (since.compareTo(MAX_CLOCK_SKEW) < 0) {
            return new CredentialRefusal(
                    CredentialRefusalCause.CLOCK_OFF,
                    "expired " + ago(name.expiry(), now)
                            + ": if the credential was just issued and does not belong to a long call, the "
                            + "issuer's clock is off by " + since.toSeconds() + " s or more");
        }
        return new CredentialRefusal(
                CredentialRefusalCause.EXPIRED,
                "expired " + ago(name.expiry(), now) + ": its user needs new credentials");
    }

    private CredentialRefusal retiredKeyRefusal(TurnRestSharedSecret key) {
        int newest = keys.get(0).epoch();
        return new CredentialRefusal(
                CredentialRefusalCause.OLD_KEY,
                "the credential was derived from the key of epoch " + key.epoch()
                        + ", which is retired; the newest epoch is " + newest
                        + ": give the issuer the newest key (\"turn credentials list "
                        + "--show-secrets\")");
    }

    /** Lists the key epochs, for example "7, 6 retired". */
    private String epochs() {
        return String.join(
                ", ",
                keys.stream()
                        .map(key -> key.epoch() + (key.valid() ? "" : " retired"))
                        .toList());
    }

    /** Formats an age, for example "94 s ago" or "3 h ago". */
    private static String ago(Instant then, Instant now) {
        long seconds = Duration.between(then, now).toSeconds();
        if (seconds < 120) {
            return seconds + " s ago";
        }
        if (seconds < 7200) {
            return seconds / 60 + " min ago";
        }
        return seconds < 172_800 ? seconds / 3600 + " h ago" : seconds / 86_400 + " days ago";
    }

    @Override
    public String toString() {
        return "CredentialSnapshot[" + users.size() + " users, keys " + keys + "]";
    }
}
