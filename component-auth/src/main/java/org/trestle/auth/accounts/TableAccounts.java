package org.trestle.auth.accounts;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.Obstacle;
import org.trestle.auth.prep.Prepared;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.budget.Resource;

/** Stores accounts in the replicated table {@code users}, which maps a bare JID to an {@link AccountRow}. */
public final class TableAccounts implements Accounts, Credentials {

    static final String TABLE = "users";

    private static final Logger LOG = LoggerFactory.getLogger(TableAccounts.class);

    private final Tables tables;
    private final KeyDerivation derivation;
    private final Belongings belongings;
    private final InstantSource clock;
    private final ServedDomains domains;
    private final DeletedNames deletedNames;

    public TableAccounts(Tables tables, KeyDerivation derivation) {
        this(tables, derivation, InstantSource.system());
    }

    /** Allows accounts in any domain. {@code clock} determines when guests expire. */
    public TableAccounts(Tables tables, KeyDerivation derivation, InstantSource clock) {
        this(tables, derivation, clock, ServedDomains.ANY);
    }

    /** @param domains the domains in which accounts may be added */
    public TableAccounts(Tables tables, KeyDerivation derivation, InstantSource clock, ServedDomains domains) {
        this(tables, derivation, clock, domains, new DeletedNames(tables));
    }

    /** {@code deletedNames} removes the grants of a deleted account before its name is used again. */
    public TableAccounts(
            Tables tables,
            KeyDerivation derivation,
            InstantSource clock,
            ServedDomains domains,
            DeletedNames deletedNames) {
        this.deletedNames = deletedNames;
        this.tables = tables;
        this.clock = clock;
        this.domains = domains;
        this.derivation = derivation;
        this.belongings = new Belongings(tables);
    }

    @Override
    public CompletionStage<Account> add(String jid, String password, boolean admin) {
        return add(jid, password, admin, Standing.ORDINARY);
    }

    @Override
    public CompletionStage<Account> addGuest(String jid, String password, Instant expiry) {
        // Anybody who knows a call can obtain guest accounts, so they must leave room for those that operators add.
        if (!tables.admits(Resource.STATE_ACCOUNTS, Priority.UNAUTHENTICATED)) {
            return CompletableFuture.failedFuture(new StateFullException(
                    "the server has no memory left for guests; try again when some of them have expired"));
        }
        return expiry.isAfter(clock.instant())
                ? add(jid, password, false, Standing.guest(expiry))
                : failed("the expiry of a guest is in the past: " + expiry);
    }

    private CompletionStage<Account> add(String jid, String password, boolean admin, Standing standing) {
        String key;
        String prepared;
        try {
            key = domains.checked(Prepared.bareJid(jid));
            prepared = Prepared.password(password);
        } catch (IllegalArgumentException notValid) {
            return failed(String.valueOf(notValid.getMessage()));
        }
        if (exists(key)) {
            return failed(Obstacle.CONFLICT, existsAlready(key));
        }
        return derived(prepared)
                .thenCompose(keys -> deletedNames
                        .prepare(List.of(key))
                        .thenCompose(clean -> belongings.without(key))
                        .thenCompose(leftovers ->
                                tables.commit(added(key, new AccountRow(admin, keys), standing, leftovers))))
                .thenCompose(outcome -> outcome.applied()
                        ? everywhere(new Account(key, admin, standing))
                        : failed(Obstacle.CONFLICT, existsAlready(key)));
    }

    /**
     * Also deletes leftover rows of a former account with the same name, so that the new account does not inherit them.
     */
    private Change added(String key, AccountRow account, Standing standing, List<Row> leftovers) {
        Change.Builder change = Change.of().put(TABLE, key, account.encode(), Change.ABSENT);
        DeletedNames.requireClean(change, key);
        OtherForm.write(change, key, account.keys(), tables);
        boolean ordinary = standing.equals(Standing.ORDINARY);
        for (Row owned : leftovers) {
            if (!owned.table().equals(OtherForm.TABLE)
                    && (ordinary || !owned.table().equals(Standing.TABLE))) {
                change.delete(owned.table(), owned.key());
            }
        }
        if (!ordinary) {
            change.put(Standing.TABLE, key, standing.encode());
        }
        return change.build();
    }

    @Override
    public CompletionStage<Void> passwd(String jid, String password) {
        return withRow(jid, row -> {
            boolean admin = AccountRow.decode(row).admin();
            return keys(derivation, password).thenCompose(keys -> replace(row, new AccountRow(admin, keys)));
        });
    }

    @Override
    public CompletionStage<Void> admin(String jid, boolean admin) {
        return withRow(jid, row -> replace(row, new AccountRow(admin, keys(row))));
    }

    @Override
    public CompletionStage<Void> endAt(String jid, Instant expiry) {
        return withRow(
                jid,
                row -> stands(
                        row,
                        now -> new Standing(
                                now.disabled(), Standing.guest(expiry).expiry())));
    }

    @Override
    public CompletionStage<Void> enable(String jid, boolean enabled) {
        return withRow(jid, row -> stands(row, now -> new Standing(!enabled, now.expiry())));
    }

    private CompletionStage<Void> stands(Row account, UnaryOperator<Standing> change) {
        String key = account.key();
        Row standing = tables.get(Standing.TABLE, key);
        Standing changed = change.apply(Standing.decode(standing));
        long expected = standing == null ? Change.ABSENT : standing.version();
        if (!changed.equals(Standing.ORDINARY)) {
            return written(
                    key,
                    Change.of()
                            .put(Standing.TABLE, key, changed.encode(), expected)
                            .build());
        }
        return standing == null
                ? CompletableFuture.completedFuture(null)
                : written(key, Change.of().delete(Standing.TABLE, key, expected).build());
    }

    @Override
    public Standing standing(String jid) {
        return Standing.decode(tables.get(Standing.TABLE, jid));
    }

    @Override
    public boolean isAdmin(String jid) {
        Row row = tables.get(TABLE, jid);
        return row != null && AccountRow.decode(row).admin() && !standing(jid).closed(clock.instant());
    }

    @Override
    public CompletionStage<Void> del(String jid) {
        return withRow(
                jid,
                row -> belongings.without(row.key()).thenCompose(rest -> {
                    Change.Builder change = Change.of().delete(TABLE, row.key(), row.version());
                    rest.forEach(owned -> change.delete(owned.table(), owned.key()));
                    return confirmed(
                            row.key(), DeletedNames.commitDeletion(tables, change.build(), List.of(row.key())));
                }));
    }

    @Override
    public List<Account> list() {
        List<Account> accounts = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            accounts.add(new Account(row.key(), AccountRow.decode(row).admin(), standing(row.key())));
        }
        return accounts;
    }

    @Override
    public int size() {
        return tables.rows(TABLE).size();
    }

    @Override
    public boolean exists(String jid) {
        return tables.get(TABLE, jid) != null;
    }

    @Override
    public @Nullable ScramKeys keys(String jid) {
        Row row = tables.get(TABLE, jid);
        return row == null || standing(jid).closed(clock.instant()) ? null : keys(row);
    }

    private ScramKeys keys(Row row) {
        return OtherForm.with(AccountRow.decode(row).keys(), tables, row.key());
    }

    @Override
    public @Nullable Closed closed(String jid) {
        Row row = tables.get(TABLE, jid);
        Standing standing = standing(jid);
        return row == null || !standing.closed(clock.instant())
                ? null
                : new Closed(keys(row), standing.disabled() ? Bar.DISABLED : Bar.EXPIRED);
    }

    @Override
    public void addOther(String jid, String password) {
        Row row = tables.get(TABLE, jid);
        if (row == null) {
            return;
        }
        AccountRow account = AccountRow.decode(row);
        derivation
                .withOther(keys(row), password)
                .thenCompose(keys -> replace(row, new AccountRow(account.admin(), keys)))
                .whenComplete((done, failed) -> {
                    if (failed != null) { // the next login with this password tries again
                        LOG.debug(
                                "cannot yet store the keys for the SASLprep form of the password of {}: {}",
                                jid,
                                failed.getMessage());
                    }
                });
    }

    @Override
    public CompletionStage<ImportReport> importAll(byte[] file, boolean passwords, Predicate<ImportReport> goOn) {
        try {
            return new AccountImport(tables, deletedNames, derivation, ImportFile.read(file, domains), passwords, goOn)
                    .run();
        } catch (AccountException unclear) {
            return CompletableFuture.failedFuture(unclear);
        }
    }

    @Override
    public Subscription onDeleted(Consumer<String> listener) {
        return tables.watch(TABLE, (before, after) -> {
            if (before != null && after == null) {
                listener.accept(before.key());
            }
        });
    }

    private interface RowWork {
        CompletionStage<Void> on(Row row);
    }

    private CompletionStage<Void> withRow(String jid, RowWork work) {
        String key;
        try {
            key = Prepared.bareJid(jid);
        } catch (IllegalArgumentException notValid) {
            return failed(String.valueOf(notValid.getMessage()));
        }
        Row row = tables.get(TABLE, key);
        if (row == null) {
            return failed(Obstacle.MISSING, "there is no account " + key + "; to see them, type: xmpp user list");
        }
        try {
            return work.on(row);
        } catch (IllegalStateException unreadable) {
            return failed(String.valueOf(unreadable.getMessage()));
        }
    }

    private CompletionStage<Void> replace(Row row, AccountRow account) {
        Change.Builder change = Change.of().put(TABLE, row.key(), account.encode(), row.version());
        return written(
                row.key(),
                OtherForm.write(change, row.key(), account.keys(), tables).build());
    }

    private CompletionStage<Void> written(String key, Change change) {
        return confirmed(key, tables.commit(change));
    }

    private CompletionStage<Void> confirmed(String key, CompletionStage<Tables.Outcome> commit) {
        return commit.thenCompose(outcome -> outcome.applied()
                ? tables.everywhere().exceptionally(lost -> null)
                : failed(
                        Obstacle.BUSY,
                        "account " + key + " was changed by somebody else at the same moment; try again"));
    }

    /** Waits until all nodes have the account, because the caller may log in at any node next. */
    private CompletionStage<Account> everywhere(Account added) {
        return tables.everywhere().handle((done, lost) -> added);
    }

    private CompletionStage<ScramKeys> derived(String prepared) {
        return derived(derivation, prepared);
    }

    /** Prepares a password as typed and derives its keys. */
    static CompletionStage<ScramKeys> keys(KeyDerivation derivation, String password) {
        try {
            return derived(derivation, Prepared.password(password));
        } catch (IllegalArgumentException notValid) {
            return failed(String.valueOf(notValid.getMessage()));
        }
    }

    private static CompletionStage<ScramKeys> derived(KeyDerivation derivation, String prepared) {
        return derivation
                .keys(prepared)
                .exceptionallyCompose(failure -> Failures.cause(failure) instanceof RejectedExecutionException
                        ? failed(Obstacle.BUSY, "this node is busy with other passwords; try again in a moment")
                        : CompletableFuture.failedFuture(failure));
    }

    private static String existsAlready(String jid) {
        return "account " + jid + " exists already; to change its password, type: xmpp user passwd " + jid;
    }

    private static <T> CompletionStage<T> failed(String message) {
        return failed(Obstacle.INVALID, message);
    }

    static <T> CompletionStage<T> failed(Obstacle obstacle, String message) {
        return CompletableFuture.failedFuture(new AccountException(obstacle, message));
    }
}
