package org.trestle.auth.accounts;

import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Stores the management accounts. They have their own table, because every row of {@code users} is an
 * XMPP account. The key is the name as {@link CredentialNormalizer#username} prepares it. The value is one byte for the role,
 * followed by the SCRAM keys. Stages fail like those of {@link Accounts}. Thread-safe.
 */
public final class OperatorAccountStore implements Credentials {
    static final String TABLE = "operators";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    /** The list index is the stored value, so the order must not change. */
    private static final List<Operator.Role> ROLES =
            List.of(Operator.Role.ADMIN, Operator.Role.AUDIT, Operator.Role.API);

    private final Tables tables;
    private final KeyDerivation derivation;

    private record Value(Operator.Role role, ScramKeys keys) {}

    public OperatorAccountStore(Tables tables, KeyDerivation derivation) {
        this.tables = tables;
        this.derivation = derivation;
    }

    /** Adds an account. Fails if the name is taken, if the name is invalid, or if the password is invalid or weak. */
    public CompletionStage<Operator> add(String name, Operator.Role role, String password) {
        return named(name, key -> {
            if (tables.get(TABLE, key) != null) {
                return alreadyExists(key);
            }
            return strongKeys(key, password)
                    .thenCompose(keys -> tables.commit(Change.of()
                            .put(TABLE, key, encode(role, keys), Change.ABSENT)
                            .put(SshAccessStore.TABLE, key, SshAccessStore.NO_KEYS)
                            .build()))
                    .thenCompose(outcome -> outcome.applied()
                            ? CompletableFuture.completedFuture(new Operator(key, role))
                            : alreadyExists(key));
        });
    }

    /** Replaces the password of an existing account. */
    public CompletionStage<Void> passwd(String name, String password) {
        return withExistingRow(
                name,
                row -> strongKeys(row.key(), password)
                        .thenCompose(keys -> written(Change.of()
                                .put(TABLE, row.key(), encode(decode(row).role(), keys), row.version())
                                .build())));
    }

    private CompletionStage<ScramKeys> strongKeys(String name, String password) {
        String weakness = SecretStrength.refusal(name, password);
        return weakness == null
                ? ReplicatedAccountStore.keys(derivation, password)
                : ReplicatedAccountStore.failed(weakness);
    }

    public CompletionStage<Void> setRole(String name, Operator.Role role) {
        return withExistingRow(
                name,
                row -> decode(row).role() == role
                        ? CompletableFuture.completedFuture(null)
                        : written(Change.of()
                                .put(TABLE, row.key(), encode(role, decode(row).keys()), row.version())
                                .build()));
    }

    /** Returns a number that changes with the role and the password of the account with this stored name. */
    public long version(String name) {
        Row row = tables.get(TABLE, name);
        return row == null ? Change.ABSENT : row.version();
    }

    public CompletionStage<Void> del(String name) {
        return withExistingRow(
                name,
                row -> written(Change.of()
                        .delete(TABLE, row.key(), row.version())
                        .delete(SshAccessStore.TABLE, row.key())
                        .build()));
    }

    /** Returns all management accounts, ordered by name. */
    public List<Operator> list() {
        return list(tables);
    }

    public static List<Operator> list(Tables tables) {
        return tables.rows(TABLE).stream()
                .map(row -> new Operator(row.key(), decode(row).role()))
                .toList();
    }

    /** Returns the account for a name as typed, or null if there is none. */
    public @Nullable Operator find(String name) {
        try {
            Row row = tables.get(TABLE, CredentialNormalizer.username(name));
            return row == null ? null : new Operator(row.key(), decode(row).role());
        } catch (IllegalArgumentException noName) {
            return null;
        }
    }

    @Override
    public @Nullable ScramKeys keys(String name) {
        return keys(tables, name);
    }

    public static @Nullable ScramKeys keys(Tables tables, String name) {
        Row row = tables.get(TABLE, name);
        return row == null ? null : decode(row).keys();
    }

    /** Returns a text that changes with the password and with a new account of this name, and is empty without an account that may make changes. */
    static String passwordVersion(Tables tables, String name) {
        Row row = tables.get(TABLE, name);
        return row == null || decode(row).role() == Operator.Role.AUDIT
                ? ""
                : HexFormat.of().formatHex(decode(row).keys().sha256().salt());
    }

    /**
     * Returns the name in its stored form. Throws {@link IllegalArgumentException} with an explanation if it is
     * invalid.
     */
    public static String checked(String name) {
        if (name.indexOf('@') >= 0) {
            throw new IllegalArgumentException(
                    "the name of an operator account must not contain \"@\"; use \"xmpp user\" for XMPP accounts");
        }
        return CredentialNormalizer.username(name);
    }

    private static <T> CompletionStage<T> named(String name, Function<String, CompletionStage<T>> work) {
        try {
            return work.apply(checked(name));
        } catch (IllegalArgumentException | IllegalStateException notValid) {
            return ReplicatedAccountStore.failed(ErrorCategory.INVALID, String.valueOf(notValid.getMessage()));
        }
    }

    private CompletionStage<Void> withExistingRow(String name, Function<Row, CompletionStage<Void>> work) {
        return named(name, key -> {
            Row row = tables.get(TABLE, key);
            return row == null
                    ? ReplicatedAccountStore.failed(
                            ErrorCategory.MISSING,
                            "there is no account " + key + " without XMPP; to see them, type: user list")
                    : work.apply(row);
        });
    }

    private CompletionStage<Void> written(Change change) {
        return tables.commit(change)
                .thenCompose(outcome -> outcome.applied()
                        ? CompletableFuture.<Void>completedFuture(null)
                        : ReplicatedAccountStore.failed(
                                ErrorCategory.BUSY,
                                "somebody else changed this account at the same moment; try again"));
    }

    private static <T> CompletionStage<T> alreadyExists(String name) {
        return ReplicatedAccountStore.failed(
                ErrorCategory.CONFLICT,
                "account " + name + " exists already; another password: \"user passwd " + name + "\"");
    }

    /** Returns the role in a row of the table of operators, or null if the row is unreadable. */
    public static Operator.@Nullable Role roleIn(Row row) {
        try {
            return decode(row).role();
        } catch (IllegalStateException unreadable) {
            return null;
        }
    }

    private static byte[] encode(Operator.Role role, ScramKeys keys) {
        return FORMAT.write(out -> {
            out.writeByte(ROLES.indexOf(role));
            keys.encode(out);
        });
    }

    /**
     * Decodes an account's row. Throws {@link IllegalStateException} if the row is corrupt or has a newer format
     * version, so that such a row permits no login.
     */
    private static Value decode(Row row) {
        try {
            return FORMAT.read(row.value(), in -> {
                int role = in.readUnsignedByte();
                if (role >= ROLES.size()) {
                    throw new IllegalArgumentException("it has a role that this version does not know");
                }
                return new Value(ROLES.get(role), ScramKeys.decode(in));
            });
        } catch (UnreadableDataException unreadable) {
            throw new IllegalStateException(unreadable.about("account " + row.key()), unreadable);
        }
    }
}
