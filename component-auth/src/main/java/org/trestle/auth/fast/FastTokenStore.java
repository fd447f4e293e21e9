package org.trestle.auth.fast;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.Credentials;
import org.trestle.base.crypto.Hmac;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Stores FAST tokens in a replicated table, with one row per account and client installation. Thread-safe. */
public final class FastTokenStore {
    /**
     * The maximum number of clients per account that have FAST tokens. When another client gets a token, the tokens of
     * one existing client are deleted.
     */
    public static final int MAX_CLIENTS_PER_ACCOUNT = 20;

    /** How long a token is valid. */
    public static final Duration LIFETIME = Duration.ofDays(21);

    /** The age from which a token is replaced when it is used. */
    public static final Duration ROTATION_AGE = Duration.ofDays(1);

    /** How long after a login with the password the client's tokens end, however often they are replaced. */
    public static final Duration MAX_CHAIN_AGE = Duration.ofDays(180);

    /** Like {@link #MAX_CHAIN_AGE}, for a directory's password. It can become invalid without a visible change of its entry. */
    public static final Duration MAX_EXTERNAL_CHAIN_AGE = Duration.ofDays(7);

    private static final String TABLE = "of-account.fast-tokens";
    private static final int SECRET_OCTETS = 32;
    private static final int CLIENT_OCTETS = 6;

    private final Tables tables;
    private final Credentials credentials;
    private final Predicate<String> temporary;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();

    /** @param temporary tests whether a bare JID is that of a guest, who gets no tokens */
    public FastTokenStore(Tables tables, Credentials credentials, Predicate<String> temporary, InstantSource clock) {
        this.tables = tables;
        this.credentials = credentials;
        this.temporary = temporary;
        this.clock = clock;
    }

    /** Returns the public name of a client installation. It does not reveal the user agent ID (XEP-0386 3.2.1). */
    public static String clientName(String jid, String userAgentId) {
        return HexFormat.of()
                .formatHex(
                        Hmac.of(
                                "HmacSHA256",
                                jid.getBytes(StandardCharsets.UTF_8),
                                userAgentId.getBytes(StandardCharsets.UTF_8)),
                        0,
                        CLIENT_OCTETS);
    }

    /** Adds the deletion of all tokens of an account to a change. */
    public static Change.Builder revokeAll(Change.Builder change, Tables tables, String jid) {
        tables.rows(TABLE, jid + "/").forEach(row -> change.delete(TABLE, row.key()));
        return change;
    }

    /** Returns a client's tokens, including those that are no longer valid. */
    public FastTokenSlots read(String jid, String client) {
        Row row = tables.get(TABLE, jid + "/" + client);
        return row == null ? new FastTokenSlots(client, "", null, null, Change.ABSENT) : FastTokenSlots.decode(row);
    }

    /** Returns the clients of an account that can log in with a token. */
    public List<FastTokenSlots> list(String jid) {
        return tables.rows(TABLE, jid + "/").stream()
                .map(FastTokenSlots::decode)
                .filter(client -> canLogIn(jid, client))
                .toList();
    }

    /** Returns the names of all clients that have tokens, by bare JID. Scans the table. */
    public Map<String, List<String>> clientsByAccount() {
        return tables.rows(TABLE).stream()
                .map(row -> row.key().split("/", 2))
                .collect(Collectors.groupingBy(key -> key[0], Collectors.mapping(key -> key[1], Collectors.toList())));
    }

    /** Returns whether the password with which the client obtained this token is still valid for the account. */
    public boolean hasCurrentPassword(String jid, FastToken token) {
        return credentials.passwordVersions(jid).contains(token.passwordVersion());
    }

    public boolean isExpired(FastToken token) {
        return !clock.instant().isBefore(token.expiry());
    }

    public boolean isDueForRotation(FastToken token) {
        return !clock.instant().isBefore(token.issued().plus(ROTATION_AGE));
    }

    /**
     * Creates a token without storing it. Returns null for a guest account, and for a login that is not based on a
     * password (an empty {@code passwordVersion}).
     *
     * @param until when the password must be checked again, or null
     * @param predecessor the token with which the client has logged in, or null if it has used the password
     */
    public @Nullable FastToken create(
            String jid,
            HashedTokenMechanism mechanism,
            String passwordVersion,
            @Nullable Instant until,
            @Nullable FastToken predecessor) {
        if (passwordVersion.isEmpty() || temporary.test(jid)) {
            return null;
        }
        byte[] secret = new byte[SECRET_OCTETS];
        random.nextBytes(secret);
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        Instant chainStart = predecessor == null ? now : predecessor.chainStart();
        Instant chainEnd = chainStart.plus(credentials.isExternal(jid) ? MAX_EXTERNAL_CHAIN_AGE : MAX_CHAIN_AGE);
        Instant expiry = Collections.min(List.of(now.plus(LIFETIME), chainEnd, until == null ? chainEnd : until));
        return new FastToken(
                mechanism,
                Base64.getUrlEncoder().withoutPadding().encodeToString(secret),
                now,
                expiry.truncatedTo(ChronoUnit.SECONDS),
                passwordVersion,
                chainStart,
                until);
    }

    /**
     * Writes a client's tokens, and completes with true when every reachable node has them. Completes with false if the
     * row was changed since it was read, for example by a revocation.
     */
    public CompletionStage<Boolean> write(String jid, FastTokenSlots client) {
        Change.Builder change = Change.of();
        String key = jid + "/" + client.client();
        if (client.tokens().isEmpty()) {
            change.delete(TABLE, key);
        } else {
            change.put(TABLE, key, client.encode(), client.version());
            evict(change, jid, client.client());
        }
        return tables.commit(change.build())
                .thenCompose(outcome -> outcome.applied()
                        ? tables.awaitAppliedEverywhere().handle((done, lost) -> true)
                        : CompletableFuture.completedFuture(false));
    }

    /** Adds the deletion of one client's tokens to a change. */
    public static void revoke(Change.Builder change, String jid, String client) {
        change.delete(TABLE, jid + "/" + client);
    }

    /**
     * Deletes the tokens of other clients of the account to make room for the client {@code except}. Clients without a
     * valid token are always deleted. Further clients are deleted as needed to stay within
     * {@link #MAX_CLIENTS_PER_ACCOUNT}, starting with those that have never used their token. Some web clients invent a
     * new ID for every page load, and would otherwise displace the user's real devices.
     */
    private void evict(Change.Builder change, String jid, String except) {
        List<FastTokenSlots> others = new ArrayList<>();
        for (Row row : tables.rows(TABLE, jid + "/")) {
            FastTokenSlots other = FastTokenSlots.decode(row);
            if (other.client().equals(except)) {
                continue;
            }
            if (canLogIn(jid, other)) {
                others.add(other);
            } else {
                change.delete(TABLE, row.key());
            }
        }
        others.stream()
                .sorted(Comparator.<FastTokenSlots, Boolean>comparing(other -> other.current() != null)
                        .thenComparingLong(FastTokenSlots::version))
                .limit(Math.max(0, others.size() + 1 - MAX_CLIENTS_PER_ACCOUNT))
                .forEach(other -> change.delete(TABLE, jid + "/" + other.client()));
    }

    private boolean canLogIn(String jid, FastTokenSlots client) {
        return client.tokens().stream().anyMatch(token -> !isExpired(token) && hasCurrentPassword(jid, token));
    }
}
