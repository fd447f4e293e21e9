package org.trestle.auth.accounts;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Keeps the keys of an account's last passwords, so that every node can tell a device with an old password from a guess. A
 * SCRAM proof can be checked only against keys with the salt that the server has sent, so a new password keeps the salts.
 */
final class ReplacedPasswordStore {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "replaced-passwords";

    /** A password that has an alternate form counts twice. */
    private static final int MAX_KEY_SETS = 2;

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final Logger LOG = LoggerFactory.getLogger(ReplacedPasswordStore.class);

    private final Tables tables;

    ReplacedPasswordStore(Tables tables) {
        this.tables = tables;
    }

    /** Returns the replaced keys that have the salts of the current ones, newest first. */
    List<ScramKeys> of(String jid, ScramKeys current) {
        Row row = tables.get(TABLE, jid);
        if (row == null) {
            return List.of();
        }
        try {
            return FORMAT.read(row.value(), in -> {
                List<ScramKeys> all = new ArrayList<>();
                while (in.available() > 0) {
                    all.add(ScramKeys.decode(in));
                }
                return all.stream().filter(current::hasSaltsOf).toList();
            });
        } catch (UnreadableDataException damaged) {
            return List.of(); // The old passwords then count as guesses.
        }
    }

    /** Returns the keys that precede a new password, newest first, or none if they cannot be stored. */
    List<ScramKeys> withCurrent(String jid, ScramKeys current) {
        if (!current.isComplete()) {
            return List.of();
        }
        return Stream.concat(
                        Stream.concat(Stream.of(current), Stream.ofNullable(current.alternate())),
                        of(jid, current).stream())
                .toList();
    }

    /** Adds the result of {@link #withCurrent} to a change for {@link #commitBefore}. */
    Change.Builder add(Change.Builder change, String jid, ScramKeys current, List<ScramKeys> earlier) {
        List<ScramKeys> kept =
                earlier.stream().filter(current::hasSaltsOf).limit(MAX_KEY_SETS).toList();
        if (kept.isEmpty()) {
            return tables.get(TABLE, jid) == null ? change : change.delete(TABLE, jid);
        }
        return change.put(TABLE, jid, FORMAT.write(out -> {
            for (ScramKeys keys : kept) {
                keys.encode(out);
            }
        }));
    }

    /**
     * Submits the old keys ahead of the new passwords, because the devices retry as soon as their sessions end. They are a
     * change of their own, because a full quota must not prevent a new password.
     */
    <T> CompletionStage<T> commitBefore(Change.Builder oldKeys, Supplier<CompletionStage<T>> newPasswords) {
        Change change = oldKeys.build();
        if (change.ops().isEmpty()) {
            return newPasswords.get();
        }
        return tables.commit(change)
                .handle((outcome, failure) -> {
                    if (failure != null) {
                        LOG.warn(
                                "cannot store replaced passwords, so logins with them will count as guesses: {}",
                                FailureCauses.describe(FailureCauses.cause(failure)));
                    }
                    return true;
                })
                .thenCombine(newPasswords.get(), (done, result) -> result);
    }
}
