package org.trestle.auth.accounts;

import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.GuestUsernames;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.DevicePassword;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramHash;
import org.trestle.auth.scram.ScramKey;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.budget.Priority;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;

/** Stores accounts in the replicated table {@code users}, which maps a bare JID to an {@link AccountRow}. */
public final class ReplicatedAccountStore implements Accounts, Credentials {

    static final String TABLE = "users";

    private final Tables tables;
    private final KeyDerivation derivation;
    private final AccountData accountData;
    private final InstantSource clock;
    private final ServedDomains domains;
    private final DeletedAccountTombstones deletedNames;
    private final AccountsWithoutScramKeyCounter missingKeys;
    private final FastTokenStore tokens;
    private final CredentialRevocations revocations;
    private final ExternalAccountStore external;
    private final IdentityLinkStore identityLinks;
    private final DevicePasswordStore devicePasswords;
    private final ReplacedPasswordStore replacedPasswords;
    private final AccountUpdates updates;

    /** Creates the store for tables that no earlier release shares. */
    public ReplicatedAccountStore(
            Tables tables,
            KeyDerivation derivation,
            InstantSource clock,
            ServedDomains domains,
            DeletedAccountTombstones deletedNames) {
        this(tables, derivation, clock, domains, deletedNames, () -> Cluster.CURRENT_LEVEL);
    }

    /**
     * Creates the store. {@code deletedNames} removes the rights that a deleted account has left behind, such as room
     * affiliations, before its name is used again.
     *
     * @param domains the domains in which accounts may be added
     */
    public ReplicatedAccountStore(
            Tables tables,
            KeyDerivation derivation,
            InstantSource clock,
            ServedDomains domains,
            DeletedAccountTombstones deletedNames,
            IntSupplier featureLevel) {
        this.deletedNames = deletedNames;
        this.tables = tables;
        this.clock = clock;
        this.domains = domains;
        this.derivation = derivation;
        this.accountData = new AccountData(tables);
        this.external = new ExternalAccountStore(tables);
        this.identityLinks = new IdentityLinkStore(tables);
        this.devicePasswords = new DevicePasswordStore(tables, derivation, clock);
        this.revocations = new CredentialRevocations(tables);
        this.replacedPasswords = new ReplacedPasswordStore(tables);
        this.updates = new AccountUpdates(
                tables, derivation, replacedPasswords, revocations, new DismissalStore(tables, featureLevel));
        this.missingKeys = new AccountsWithoutScramKeyCounter(tables);
        this.tokens = new FastTokenStore(tables, this, this::isTemporary, clock);
    }

    @Override
    public CompletionStage<Account> add(String jid, String password, boolean admin) {
        return add(jid, password, admin, AccountStatus.DEFAULT, Change.of().build());
    }

    @Override
    public CompletionStage<Account> add(String jid, String password, Change also) {
        return add(jid, password, false, AccountStatus.DEFAULT, also);
    }

    @Override
    public CompletionStage<Account> addGuest(String jid, String password, Instant expiry) {
        // Admit guests at the lowest priority. Anybody who knows a call ID can obtain guest accounts, so they must not
        // use up the space for the accounts that operators add.
        if (!tables.admits(StateBudgets.STATE_ACCOUNTS, Priority.UNAUTHENTICATED)) {
            return CompletableFuture.failedFuture(new StateFullException(
                    "the server has no memory left for guests; try again when some of them have expired"));
        }
        return expiry.isAfter(clock.instant())
                ? add(
                        jid,
                        password,
                        false,
                        AccountStatus.guest(expiry),
                        Change.of().build())
                : failed("the expiry of a guest is in the past: " + expiry);
    }

    private CompletionStage<Account> add(
            String jid, String password, boolean admin, AccountStatus accountStatus, Change also) {
        String key;
        String prepared;
        try {
            key = domains.checked(CredentialNormalizer.bareJid(jid));
            prepared = CredentialNormalizer.password(password);
        } catch (IllegalArgumentException notValid) {
            return failed(String.valueOf(notValid.getMessage()));
        }
        if (exists(key)) {
            return failed(ErrorCategory.CONFLICT, existsAlready(key));
        }
        String weakness = admin ? SecretStrength.refusal(key, password) : null;
        if (weakness != null) {
            return failed(weakness);
        }
        return derived(prepared)
                .thenCompose(keys -> prepareAddition(key)
                        .thenCompose(leftovers -> tables.commit(addition(
                                        key,
                                        new AccountRow(admin, keys, AccountRow.Rating.of(key, password)),
                                        accountStatus,
                                        leftovers)
                                .add(also)
                                .build())))
                .thenCompose(outcome -> outcome.applied()
                        ? awaitAppliedEverywhere(new Account(key, admin, accountStatus))
                        : failed(ErrorCategory.CONFLICT, existsAlready(key)));
    }

    /** Removes what a former account of this name has left behind, and completes with the rows that {@link #addition} must delete. */
    CompletionStage<List<Row>> prepareAddition(String key) {
        return exists(key)
                ? failed(ErrorCategory.CONFLICT, existsAlready(key))
                : deletedNames.prepare(List.of(key)).thenCompose(clean -> accountData.deleteExcess(key));
    }

    /**
     * Builds the change that adds an account. It also deletes leftover rows of a former account with the same name, so
     * that the new account does not inherit them.
     */
    Change.Builder addition(String key, AccountRow account, AccountStatus accountStatus, List<Row> leftovers) {
        Change.Builder change = Change.of().put(TABLE, key, account.encode(AccountIdentity.create()), Change.ABSENT);
        DeletedAccountTombstones.requireClean(change, key);
        AlternateScramKeyStore.write(change, key, account.keys(), tables);
        boolean ordinary = accountStatus.equals(AccountStatus.DEFAULT);
        for (Row owned : leftovers) {
            if (!owned.table().equals(AlternateScramKeyStore.TABLE)
                    && (ordinary || !owned.table().equals(AccountStatus.TABLE))) {
                change.delete(owned.table(), owned.key());
            }
        }
        if (!ordinary) {
            change.put(AccountStatus.TABLE, key, accountStatus.encode());
        }
        return change;
    }

    @Override
    public CompletionStage<Void> passwd(String jid, String password) {
        return updates.passwd(jid, password, key -> revocations.revokeForNewPassword(Change.of(), key));
    }

    @Override
    public CompletionStage<Void> passwd(String jid, String password, Change also) {
        return updates.passwd(
                jid,
                password,
                key -> revocations.revokeForNewPassword(Change.of().add(also), key));
    }

    @Override
    public CompletionStage<Void> changeOwnPassword(String jid, String password, LoginCredential requester) {
        return updates.passwd(jid, password, key -> revocations.revokeOthers(Change.of(), key, requester));
    }

    @Override
    public CompletionStage<Void> passwdKeepingSessions(String jid, String password) {
        return updates.passwd(
                jid,
                password,
                key -> revocations.end(FastTokenStore.revokeAll(Change.of(), tables, key), key, GrantSource.PASSWORD));
    }

    @Override
    public CompletionStage<Void> admin(String jid, boolean admin) {
        return updates.admin(jid, admin);
    }

    @Override
    public CompletionStage<Void> expireAt(String jid, Instant expiry) {
        return updates.expireAt(jid, expiry);
    }

    @Override
    public CompletionStage<Void> enable(String jid, boolean enabled) {
        return updates.enable(jid, enabled);
    }

    @Override
    public AccountStatus status(String jid) {
        return AccountStatus.decode(tables.get(AccountStatus.TABLE, jid));
    }

    @Override
    public boolean isAdmin(String jid) {
        AccountRow admin = activeAdmin(jid);
        return admin != null && admin.rating() != AccountRow.Rating.UNTRUSTED;
    }

    @Override
    public boolean isAdminOnHold(String jid) {
        AccountRow admin = activeAdmin(jid);
        return admin != null && admin.rating() == AccountRow.Rating.UNTRUSTED;
    }

    private @Nullable AccountRow activeAdmin(String jid) {
        RegisteredAccount account = RegisteredAccount.find(tables, jid);
        Row row = account != null && account.isActive() ? tables.get(TABLE, jid) : null;
        AccountRow decoded = row == null ? null : AccountRow.decode(row);
        return decoded != null && decoded.admin() ? decoded : null;
    }

    @Override
    public boolean hasAdminRole(String jid) {
        Row row = tables.get(TABLE, jid);
        return row != null && AccountRow.decode(row).admin();
    }

    @Override
    public CompletionStage<Void> del(String jid) {
        return updates.del(jid);
    }

    @Override
    public List<Account> list() {
        return listWithGuests().stream()
                .filter(account -> !account.status().isGuest())
                .toList();
    }

    @Override
    public List<Account> listWithGuests() {
        TablesSnapshot image = tables.image();
        List<Account> accounts = new ArrayList<>();
        image.rows(TABLE)
                .forEachRemaining(row -> accounts.add(new Account(
                        row.key(),
                        AccountRow.decode(row).admin(),
                        AccountStatus.decode(image.get(AccountStatus.TABLE, row.key())))));
        return accounts;
    }

    @Override
    public boolean isRegistered(String jid) {
        return RegisteredAccount.find(tables, jid) != null;
    }

    @Override
    public AccountQuery.Page find(AccountQuery query) {
        return query.run(tables);
    }

    @Override
    public int size() {
        return tables.size(TABLE);
    }

    @Override
    public boolean exists(String jid) {
        return tables.get(TABLE, jid) != null;
    }

    @Override
    public @Nullable ScramKeys keys(String jid) {
        Row row = tables.get(TABLE, jid);
        return row == null || status(jid).isBlocked(clock.instant()) ? null : keys(row);
    }

    /** Returns the keys of an account even if it is blocked, so they must not be used for a login. */
    public static @Nullable ScramKeys storedKeys(Tables tables, String jid) {
        Row row = tables.get(TABLE, jid);
        return row == null ? null : AccountRow.decode(row).keys();
    }

    private ScramKeys keys(Row row) {
        return AlternateScramKeyStore.with(AccountRow.decode(row).keys(), tables, row.key());
    }

    @Override
    public @Nullable BlockedAccount blocked(String jid) {
        Row row = tables.get(TABLE, jid);
        AccountStatus accountStatus = status(jid);
        return row == null || !accountStatus.isBlocked(clock.instant())
                ? null
                : new BlockedAccount(
                        keys(row), accountStatus.isDisabledOrSuspended() ? BlockReason.DISABLED : BlockReason.EXPIRED);
    }

    @Override
    public Set<ScramHash> hashes(String domain, @Nullable String jid) {
        if (external.hasSource(domain)) {
            // This domain has an LDAP directory. Offer SCRAM only to an account whose password is stored locally,
            // because an LDAP bind needs the plaintext password.
            ExternalAccountStore.AccountState state = jid == null ? null : external.read(jid);
            boolean isLocal = state != null && state.isLocal();
            if (!isLocal) {
                return Set.of();
            }
        }
        return jid == null ? missingKeys.common(domain) : missingKeys.of(jid);
    }

    @Override
    public boolean isExternal(String jid) {
        return external.activeLink(jid) != null;
    }

    @Override
    public List<String> passwordVersions(String jid) {
        ExternalAccountStore.Link link = external.activeLink(jid);
        ScramKeys keys = keys(jid);
        if (keys == null) {
            return List.of();
        }
        return link != null
                ? List.of(link.passwordVersion())
                : Stream.concat(
                                keys.all().stream().map(ScramKey::version),
                                devicePasswords(jid, keys).stream().map(DevicePassword::version))
                        .toList();
    }

    @Override
    public List<DevicePassword> devicePasswords(String jid, ScramKeys own) {
        return identityLinks.isLinked(jid)
                ? devicePasswords.list(jid).stream()
                        .filter(each -> each.keys().hasSaltsOf(own))
                        .toList()
                : List.of();
    }

    @Override
    public List<ScramKeys> replacedPasswords(String jid, ScramKeys own) {
        return replacedPasswords.of(jid, own);
    }

    @Override
    public boolean hasGeneratedPassword(String jid) {
        return !isExternal(jid) && GuestUsernames.isGenerated(jid) && isTemporary(jid);
    }

    @Override
    public DevicePasswordStore devicePasswordStore() {
        return devicePasswords;
    }

    /** Returns the operations on the accounts of an OpenID provider. */
    public LinkedAccounts linked() {
        return new LinkedAccounts(tables, this, derivation);
    }

    @Override
    public CompletionStage<Void> addKey(String jid, String passwordVersion, ScramKey key) {
        return updates.addKey(jid, passwordVersion, key);
    }

    @Override
    public void ratePassword(String jid, String passwordVersion, String password) {
        updates.ratePassword(jid, passwordVersion, password);
    }

    @Override
    public void addMissingKeys(String jid, String password) {
        updates.addMissingKeys(jid, password);
    }

    @Override
    public CompletionStage<ImportReport> importAll(
            byte[] file, boolean passwords, Predicate<ImportReport> shouldContinue) {
        try {
            return new AccountImport(tables, deletedNames, derivation, read(file, passwords), passwords, shouldContinue)
                    .run();
        } catch (AccountException invalidFile) {
            return CompletableFuture.failedFuture(invalidFile);
        }
    }

    @Override
    public boolean hasExternalSource(String domain) {
        return external.hasSource(domain);
    }

    @Override
    public FastTokenStore tokens() {
        return tokens;
    }

    @Override
    public CredentialRevocations revocations() {
        return revocations;
    }

    @Override
    public AccountImportExport transfer() {
        return new AccountImportExport(tables, deletedNames, derivation, domains);
    }

    @Override
    public ImportPreview previewImport(byte[] file, boolean passwords) throws AccountException {
        return read(file, passwords).preview(jid -> tables.get(TABLE, jid) != null, passwords);
    }

    private ImportFile read(byte[] file, boolean passwords) throws AccountException {
        return ImportFile.read(file, domains)
                .refusing(entry -> passwords && hasAdminRole(entry.jid())
                        ? SecretStrength.refusal(entry.jid(), entry.password())
                        : null);
    }

    @Override
    public ListenerRegistration onDeleted(Consumer<String> listener) {
        return tables.watch(TABLE, (before, after) -> {
            if (before != null && AccountIdentity.hasEnded(before, after)) {
                listener.accept(before.key());
            }
        });
    }

    /** Waits until all nodes have the account, because the caller may log in at any node next. */
    private CompletionStage<Account> awaitAppliedEverywhere(Account added) {
        return tables.awaitAppliedEverywhere().handle((done, lost) -> added);
    }

    private CompletionStage<ScramKeys> derived(String prepared) {
        return explainBusy(derivation.keys(prepared));
    }

    /** Normalizes a password and derives its SCRAM keys. The stage fails if the password is invalid. */
    static CompletionStage<ScramKeys> keys(KeyDerivation derivation, String password) {
        return keys(derivation, password, List.of());
    }

    /** Like {@link #keys(KeyDerivation, String)}, for a password that {@linkplain KeyDerivation#keysAfter follows} earlier ones. */
    static CompletionStage<ScramKeys> keys(KeyDerivation derivation, String password, List<ScramKeys> earlier) {
        try {
            return explainBusy(derivation.keysAfter(earlier, CredentialNormalizer.password(password)));
        } catch (IllegalArgumentException notValid) {
            return failed(String.valueOf(notValid.getMessage()));
        }
    }

    static <T> CompletionStage<T> explainBusy(CompletionStage<T> derived) {
        return derived.exceptionallyCompose(
                failure -> FailureCauses.cause(failure) instanceof RejectedExecutionException
                        ? failed(ErrorCategory.BUSY, "this node is busy with other passwords; try again in a moment")
                        : CompletableFuture.failedFuture(failure));
    }

    private static String existsAlready(String jid) {
        return "account " + jid + " exists already; to change its password, type: xmpp user passwd " + jid;
    }

    static <T> CompletionStage<T> failed(String message) {
        return failed(ErrorCategory.INVALID, message);
    }

    static <T> CompletionStage<T> failed(ErrorCategory category, String message) {
        return CompletableFuture.failedFuture(new AccountException(category, message));
    }
}
