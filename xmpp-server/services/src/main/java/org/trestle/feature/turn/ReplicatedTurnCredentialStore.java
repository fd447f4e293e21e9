package org.trestle.feature.turn;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.stun.LongTermKey;

/**
 * The replicated settings that make all relays of a cluster accept the same credentials: users, keys, revocations and
 * the realm. A change takes effect on each node as soon as that node applies it. Reads are local.
 */
public final class ReplicatedTurnCredentialStore implements AutoCloseable {
    /** The default lifetime of credentials, which covers a working day and its longest call. */
    public static final Duration LIFETIME = Duration.ofHours(12);

    /** The maximum number of static users. Every node keeps all of them in memory. */
    public static final int MAX_USERS = 10_000;

    static final String USERS = "turn-users";
    static final String KEYS = "turn-keys";

    /**
     * The name of the replicated table that holds the automatically generated shared key. The leading dot means that a
     * node may discard its rows in this table when it joins another cluster.
     */
    static final String GENERATED_KEYS = ".turn-keys";

    private static final String RELAYS = ".turn-relays";
    static final String SETTINGS = "turn-settings";
    private static final String REALM = "realm";
    private static final String LIFETIME_KEY = "lifetime";

    /** The key of the settings row that disables time-limited credentials. They are enabled while the row is absent. */
    private static final String TIME_LIMITED = "time-limited";

    private static final int SECRET_BYTES = 30;
    private static final String CONFLICT_MESSAGE =
            "the TURN settings were changed concurrently; check the result with \"turn credentials list\"";

    private final Tables tables;
    private final SecureRandom random;
    private final RevocationStore revocations;
    private final AtomicLong changes = new AtomicLong();
    private final List<ListenerRegistration> subscriptions;
    private volatile CachedSnapshot read = new CachedSnapshot(-1, CredentialSnapshot.EMPTY);

    /**
     * A cached snapshot of the credentials.
     *
     * @param after the value of the tables' change counter when the snapshot was built; the snapshot is stale once the
     *     counter has advanced
     */
    private record CachedSnapshot(long after, CredentialSnapshot credentials) {}

    public ReplicatedTurnCredentialStore(Tables tables, SecureRandom random) {
        this.tables = tables;
        this.random = random;
        this.revocations = new RevocationStore(tables);
        this.subscriptions = List.of(USERS, KEYS, GENERATED_KEYS, RevocationStore.TABLE, SETTINGS).stream()
                .map(table -> tables.watch(table, (before, after) -> changes.incrementAndGet()))
                .toList();
    }

    /** Returns the current credentials. The snapshot is rebuilt on the first call after a change. */
    public CredentialSnapshot credentials() {
        if (ReadSet.isTracking()) {
            return load(); // A decision must read the rows themselves, which become its preconditions.
        }
        long now = changes.get();
        CachedSnapshot last = read;
        if (last.after() != now) {
            last = new CachedSnapshot(now, load());
            read = last;
        }
        return last.credentials();
    }

    private CredentialSnapshot load() {
        Map<String, StaticUser> users = new HashMap<>();
        TurnCredentialRowCodec.all(tables.rows(USERS), TurnCredentialRowCodec::user)
                .forEach(user -> users.put(user.name(), user));
        List<TurnRestSharedSecret> keys =
                new ArrayList<>(TurnCredentialRowCodec.all(tables.rows(KEYS), TurnCredentialRowCodec::key));
        keys.addAll(TurnCredentialRowCodec.all(tables.rows(GENERATED_KEYS), TurnCredentialRowCodec::key));
        return new CredentialSnapshot(users, keys, revocations.all(), setting(TIME_LIMITED) == null);
    }

    /** Returns the name of the table that holds the shared key with this epoch (the key's sequence number). */
    private String tableOf(int epoch) {
        return tables.get(GENERATED_KEYS, TurnCredentialRowCodec.key(epoch)) == null ? KEYS : GENERATED_KEYS;
    }

    /** Adds a static user, or gives it another password. */
    public CompletionStage<Void> user(StaticUser user) {
        if (tables.get(USERS, user.name()) == null && credentials().users().size() >= MAX_USERS) {
            return failed(
                    ErrorCategory.CONFLICT,
                    "there are " + MAX_USERS + " users, which is the limit; use time-limited credentials");
        }
        return commit(Change.of().put(USERS, user.name(), TurnCredentialRowCodec.encode(user)));
    }

    public CompletionStage<Void> removeUser(String name) {
        String key = LongTermKey.opaque(name);
        Row row = tables.get(USERS, key);
        if (row == null) {
            return failed(ErrorCategory.MISSING, "there is no such user; \"turn credentials list\" shows them");
        }
        return commit(Change.of().delete(USERS, key, row.version()));
    }

    /**
     * Creates the first key if there is none. Every running node calls this; the write is conditional, so only one key
     * is created.
     */
    public CompletionStage<Void> ensureKey(Instant now) {
        if (!tables.rows(KEYS).isEmpty() || !tables.rows(GENERATED_KEYS).isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        TurnRestSharedSecret first = new TurnRestSharedSecret(1, secret(), now, null);
        return tables.commit(Change.of()
                        .put(
                                GENERATED_KEYS,
                                TurnCredentialRowCodec.key(1),
                                TurnCredentialRowCodec.encode(first),
                                Change.ABSENT)
                        .build())
                .thenApply(outcome -> null);
    }

    /**
     * Activates a new key and leaves the other keys unchanged.
     *
     * @param secret a secret shared with other programs, or null to generate one
     */
    public CompletionStage<TurnRestSharedSecret> rotate(@Nullable String secret, Instant now) {
        List<TurnRestSharedSecret> keys = new ArrayList<>(credentials().keys());
        Change.Builder change = Change.of();
        int next = keys.isEmpty() ? 1 : keys.get(0).epoch() + 1;
        if (keys.size() >= CredentialSnapshot.MAX_KEYS) {
            TurnRestSharedSecret oldest = keys.getLast();
            if (keys.stream().allMatch(TurnRestSharedSecret::valid)) {
                return failed(
                        ErrorCategory.CONFLICT,
                        "there are " + keys.size() + " valid keys, which is the limit; retire the oldest first: "
                                + "\"turn credentials retire " + oldest.epoch() + "\"");
            }
            TurnRestSharedSecret gone = keys.stream()
                    .filter(key -> !key.valid())
                    .reduce((newer, older) -> older)
                    .orElse(oldest);
            change.delete(tableOf(gone.epoch()), TurnCredentialRowCodec.key(gone.epoch()));
        }
        if (secret != null && keys.stream().anyMatch(key -> key.secret().equals(secret))) {
            return failed(
                    ErrorCategory.CONFLICT,
                    "this key already exists, and an older key cannot be reactivated: choose another; "
                            + "nothing was changed");
        }
        TurnRestSharedSecret fresh = new TurnRestSharedSecret(next, secret == null ? secret() : secret, now, null);
        change.put(KEYS, TurnCredentialRowCodec.key(next), TurnCredentialRowCodec.encode(fresh), Change.ABSENT);
        revocations.touch(change);
        return commit(change).thenApply(done -> fresh);
    }

    /** Returns the shared key that currently issues credentials if its secret equals {@code secret}, otherwise null. */
    @Nullable
    TurnRestSharedSecret inUse(String secret) {
        return credentials().keys().stream()
                .findFirst()
                .filter(key -> key.valid() && key.secret().equals(secret))
                .orElse(null);
    }

    /** Invalidates all credentials derived from a key. */
    public CompletionStage<Void> retire(int epoch, Instant now) {
        String table = tableOf(epoch);
        Row row = tables.get(table, TurnCredentialRowCodec.key(epoch));
        TurnRestSharedSecret key = row == null ? null : TurnCredentialRowCodec.key(row);
        if (row == null || key == null) {
            return failed(
                    ErrorCategory.MISSING,
                    "there is no key with epoch " + epoch + "; \"turn credentials list\" shows them");
        }
        if (!key.valid()) {
            return CompletableFuture.completedFuture(null);
        }
        if (credentials().keys().stream().filter(TurnRestSharedSecret::valid).count() == 1) {
            return failed(
                    ErrorCategory.CONFLICT,
                    "this is the only valid key, and clients would get no credentials; create another "
                            + "one first: \"turn credentials rotate\"");
        }
        Change.Builder change =
                Change.of().put(table, row.key(), TurnCredentialRowCodec.encode(key.retired(now)), row.version());
        revocations.drop(
                change,
                credentials().keys().stream()
                        .filter(other -> other.epoch() != epoch)
                        .toList(),
                "");
        return commit(change);
    }

    /**
     * Revokes all credentials issued for {@code name} so far, whether by this cluster or by another program that knows
     * a shared key. Credentials that {@link CredentialSnapshot#issue} issues afterwards are valid. Also deletes
     * obsolete revocations.
     */
    public CompletionStage<Void> revoke(String name) {
        List<TurnRestSharedSecret> keys = credentials().keys();
        if (keys.isEmpty()) {
            return failed(
                    ErrorCategory.CONFLICT, "there is no key yet, so there are no time-limited credentials to revoke");
        }
        if (revocations.full(name)) {
            return failed(
                    ErrorCategory.CONFLICT,
                    "there are " + RevocationStore.MAX_REVOCATIONS
                            + " revoked names, which is the limit; create a new key and retire the others: \"turn "
                            + "credentials rotate\", \"turn credentials retire\"");
        }
        Change.Builder change = Change.of();
        revocations.drop(change, keys, name);
        revocations.add(change, name, keys);
        return commit(change);
    }

    /** Returns the cluster's realm, or null if none has been set. */
    public @Nullable String realm() {
        return setting(REALM);
    }

    public CompletionStage<Void> realm(String realm) {
        return commit(Change.of().put(SETTINGS, REALM, utf8(realm)));
    }

    /** Returns the lifetime of newly issued credentials. */
    public Duration lifetime() {
        String text = setting(LIFETIME_KEY);
        return text == null ? LIFETIME : Duration.ofSeconds(Long.parseLong(text));
    }

    public CompletionStage<Void> lifetime(Duration lifetime) {
        return commit(Change.of().put(SETTINGS, LIFETIME_KEY, utf8(Long.toString(lifetime.toSeconds()))));
    }

    /** Enables or disables time-limited credentials. They are enabled by default. */
    public CompletionStage<Void> timeLimited(boolean on) {
        if (on == credentials().timeLimited()) {
            return CompletableFuture.completedFuture(null);
        }
        return commit(
                on ? Change.of().delete(SETTINGS, TIME_LIMITED) : Change.of().put(SETTINGS, TIME_LIMITED, utf8("off")));
    }

    /** Returns the announced relays, ordered by node. Their nodes may be down. */
    public List<AdvertisedRelayStatus> relays() {
        return TurnCredentialRowCodec.all(tables.rows(RELAYS), TurnCredentialRowCodec::relay);
    }

    /** Calls {@code changed} after each change of a relay, a key or a setting, on the thread that applies the log. */
    public ListenerRegistration onChange(Runnable changed) {
        return watch(List.of(RELAYS, KEYS, GENERATED_KEYS, SETTINGS), changed);
    }

    /** Calls {@code changed} after each change of a user, a key or a setting, on the thread that applies the log. */
    public ListenerRegistration onCredentialsChange(Runnable changed) {
        return watch(List.of(USERS, KEYS, GENERATED_KEYS, SETTINGS), changed);
    }

    private ListenerRegistration watch(List<String> names, Runnable changed) {
        List<ListenerRegistration> all = names.stream()
                .map(table -> tables.watch(table, (before, after) -> changed.run()))
                .toList();
        return () -> all.forEach(ListenerRegistration::close);
    }

    public CompletionStage<Void> announce(AdvertisedRelayStatus relay) {
        return commit(Change.of().put(RELAYS, relay.node().value(), TurnCredentialRowCodec.encode(relay)));
    }

    public CompletionStage<Void> withdraw(NodeId node) {
        if (tables.get(RELAYS, node.value()) == null) {
            return CompletableFuture.completedFuture(null);
        }
        return commit(Change.of().delete(RELAYS, node.value()));
    }

    /** Calls {@code changed}, which must not block, after each change of the realm. */
    public ListenerRegistration watchRealm(Runnable changed) {
        return tables.watch(SETTINGS, (before, after) -> {
            Row row = after == null ? before : after;
            if (row != null && row.key().equals(REALM)) {
                changed.run();
            }
        });
    }

    private CompletionStage<Void> commit(Change.Builder change) {
        return tables.commit(change.build())
                .thenCompose(outcome -> outcome.applied()
                        ? CompletableFuture.completedFuture(null)
                        : failed(ErrorCategory.BUSY, CONFLICT_MESSAGE));
    }

    private @Nullable String setting(String key) {
        Row row = tables.get(SETTINGS, key);
        return row == null ? null : new String(row.value(), StandardCharsets.UTF_8);
    }

    private String secret() {
        byte[] bytes = new byte[SECRET_BYTES];
        random.nextBytes(bytes);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static <T> CompletionStage<T> failed(ErrorCategory category, String message) {
        return CompletableFuture.failedFuture(new ConsoleException(category, message));
    }

    @Override
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
    }
}
