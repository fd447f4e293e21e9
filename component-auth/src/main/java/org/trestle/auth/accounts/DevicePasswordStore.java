package org.trestle.auth.accounts;

import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.DevicePassword;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;

/**
 * Issues and revokes the {@link DevicePassword}s of accounts that are linked to an identity provider. Each password is one
 * row, and {@link CredentialRevocations} ends everything that was derived from it when that row is gone. Stages fail like
 * those of {@link Accounts}. Thread-safe.
 */
public final class DevicePasswordStore {
    /** The maximum number of an account's passwords that last until they are revoked. A further one is refused. */
    public static final int MAX_PER_ACCOUNT = 20;

    /** The maximum number of an account's passwords that expire. A further one replaces the oldest. */
    public static final int MAX_EXPIRING_PER_ACCOUNT = 10;

    public static final int MAX_NAME_CHARS = 60;

    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "device-passwords";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int ID_BYTES = 6;

    /** The characters of a password. They are easy to type on a phone, and none looks like another. */
    private static final String ALPHABET = "abcdefghjkmnpqrstuvwxyz23456789";

    /** The length of a password without its hyphens, which amounts to 99 random bits. */
    private static final int PASSWORD_CHARS = 20;

    private static final int GROUP_CHARS = 5;

    /** A new password. This is the only time at which the server knows {@code secret}. */
    public record Issued(DevicePassword password, String secret) {
        @Override
        public String toString() {
            return "Issued[" + password.id() + "]";
        }
    }

    private final Tables tables;
    private final KeyDerivation derivation;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();

    DevicePasswordStore(Tables tables, KeyDerivation derivation, InstantSource clock) {
        this.tables = tables;
        this.derivation = derivation;
        this.clock = clock;
    }

    static String key(String jid, String id) {
        return jid + "/" + id;
    }

    static String account(Row row) {
        return row.key().substring(0, row.key().indexOf('/'));
    }

    /** Returns the unexpired passwords of an account, oldest first. */
    public List<DevicePassword> list(String jid) {
        Instant now = clock.instant();
        return stored(jid).stream().filter(each -> !each.isExpired(now)).toList();
    }

    private List<DevicePassword> stored(String jid) {
        return tables.rows(TABLE, jid + "/").stream()
                .sorted(Comparator.comparingLong(Row::version))
                .map(DevicePasswordStore::decode)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(DevicePassword::created)) // Restored rows share their version.
                .toList();
    }

    /**
     * Generates a password, and completes when every reachable node accepts it.
     *
     * @param expiry null for a password that lasts until it is revoked
     */
    public CompletionStage<Issued> issue(String jid, String name, @Nullable Instant expiry) {
        String label = name.strip();
        if (label.isEmpty()
                || label.length() > MAX_NAME_CHARS
                || label.matches("(?s).*[\\p{Cc}\\p{Cs}\\p{Zl}\\p{Zp}\\x{202a}-\\x{202e}\\x{2066}-\\x{2069}].*")) {
            return ReplicatedAccountStore.failed(
                    ErrorCategory.INVALID,
                    "the name of a device must have 1 to " + MAX_NAME_CHARS + " characters, and no control characters");
        }
        Row account = tables.get(ReplicatedAccountStore.TABLE, jid);
        if (account == null) {
            return CompletableFuture.failedFuture(IdentityLinkStore.notLinked(jid));
        }
        String secret = secret();
        return derivation
                .keysWithSaltsOf(AccountRow.decode(account).keys(), secret)
                .thenApply(keys ->
                        new DevicePassword(id(), label, clock.instant().truncatedTo(ChronoUnit.SECONDS), expiry, keys))
                .thenCompose(password ->
                        commit(jid, () -> new Plan<>(insertion(jid, password), new Issued(password, secret))));
    }

    private Change insertion(String jid, DevicePassword password) throws AccountException {
        Change.Builder change = Change.of();
        // Writing the link serializes this with other insertions, so that they cannot exceed the limit together.
        new IdentityLinkStore(tables).requireUnchanged(change, jid);
        Row account = tables.get(ReplicatedAccountStore.TABLE, jid);
        if (account == null
                || !password.keys().hasSaltsOf(AccountRow.decode(account).keys())) {
            throw new AccountException(ErrorCategory.BUSY, "the account " + jid + " was replaced; sign in again");
        }
        boolean expires = password.expiry() != null;
        List<DevicePassword> sameKind = stored(jid).stream()
                .filter(each -> (each.expiry() != null) == expires)
                .toList();
        if (expires) {
            sameKind.stream()
                    .limit(Math.max(0, sameKind.size() + 1 - MAX_EXPIRING_PER_ACCOUNT))
                    .forEach(oldest -> change.delete(TABLE, key(jid, oldest.id())));
        } else if (sameKind.size() >= MAX_PER_ACCOUNT) {
            throw new AccountException(
                    ErrorCategory.CONFLICT,
                    "an account can have " + MAX_PER_ACCOUNT + " device passwords; revoke one first");
        }
        return change.put(TABLE, key(jid, password.id()), encode(password), Change.ABSENT)
                .build();
    }

    /** Revokes one password, or all if {@code id} is null. Completes with their number when every reachable node refuses them. */
    public CompletionStage<Integer> revoke(String jid, @Nullable String id) {
        return commit(jid, () -> {
            List<Row> rows = tables.rows(TABLE, jid + "/").stream()
                    .filter(row -> id == null || row.key().equals(key(jid, id)))
                    .toList();
            return new Plan<>(deletion(rows), rows.size());
        });
    }

    /** Adds the revocation of all passwords of an account to a change. */
    void revokeAll(Change.Builder change, String jid) {
        tables.rows(TABLE, jid + "/").forEach(row -> change.delete(TABLE, row.key()));
    }

    /** Adds the revocation of the passwords that expire. Each is a browser's login, which no user has chosen to save. */
    static void revokeExpiring(Change.Builder change, Tables tables, String jid) {
        for (Row row : tables.rows(TABLE, jid + "/")) {
            DevicePassword password = decode(row);
            if (password != null && password.expiry() != null) {
                change.delete(TABLE, row.key());
            }
        }
    }

    public boolean isEmpty() {
        return tables.size(TABLE) == 0;
    }

    /**
     * Deletes the passwords that have expired at {@code now}, which ends their sessions, and completes with true if more may remain. Scans all passwords
     * on the calling thread.
     */
    public CompletionStage<Boolean> deleteExpired(Instant now) {
        List<Row> expired = new ArrayList<>();
        tables.rowsFrom(TABLE, 0).forEachRemaining(row -> {
            DevicePassword password = decode(row);
            if (password != null && password.isExpired(now)) {
                expired.add(row);
            }
        });
        int fitting = AccountData.fitting(expired, AccountData.MAX_ROWS_PER_CHANGE, AccountData.MAX_CHANGE_BYTES);
        Change change = deletion(expired.subList(0, fitting));
        return change == null
                ? CompletableFuture.completedFuture(false)
                : tables.commit(change).thenApply(outcome -> outcome.applied() && fitting < expired.size());
    }

    private static @Nullable Change deletion(List<Row> rows) {
        Change.Builder change = Change.of();
        rows.forEach(row -> change.delete(TABLE, row.key()));
        return rows.isEmpty() ? null : change.build();
    }

    private <T> CompletionStage<T> commit(String jid, OptimisticUpdate.Planner<T> planner) {
        return new IdentityLinkStore(tables).commit(jid, planner);
    }

    private String id() {
        byte[] bytes = new byte[ID_BYTES];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private String secret() {
        StringBuilder secret = new StringBuilder();
        for (int i = 0; i < PASSWORD_CHARS; i++) {
            secret.append(i > 0 && i % GROUP_CHARS == 0 ? "-" : "")
                    .append(ALPHABET.charAt(random.nextInt(ALPHABET.length())));
        }
        return secret.toString();
    }

    private static byte[] encode(DevicePassword password) {
        return FORMAT.write(out -> {
            out.writeUTF(password.name());
            out.writeLong(password.created().toEpochMilli());
            out.writeLong(password.expiry() == null ? 0 : password.expiry().toEpochMilli());
            password.keys().encodeSubset(out);
        });
    }

    /** Decodes a row. Returns null for an unreadable one, so that it permits no login. */
    private static @Nullable DevicePassword decode(Row row) {
        try {
            return FORMAT.read(row.value(), in -> {
                String name = in.readUTF();
                Instant created = Instant.ofEpochMilli(in.readLong());
                long expiry = in.readLong();
                return new DevicePassword(
                        row.key().substring(row.key().indexOf('/') + 1),
                        name,
                        created,
                        expiry == 0 ? null : Instant.ofEpochMilli(expiry),
                        ScramKeys.decodeSubset(in));
            });
        } catch (UnreadableDataException unreadable) {
            return null;
        }
    }
}
