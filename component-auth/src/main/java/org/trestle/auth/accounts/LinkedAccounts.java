package org.trestle.auth.accounts;

import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate.Plan;

/**
 * Creates, links and unlinks the accounts of people at an OpenID provider. Such an account has the keys of a random password
 * that nobody knows. They only supply the salts for its {@link DevicePassword}s. The methods scan all links, so they must not
 * run on an event loop. Stages fail like those of {@link Accounts}. Thread-safe.
 */
public final class LinkedAccounts {
    /** The table of the one row that every new link writes, so that two concurrent changes cannot give a person two accounts. */
    private static final String GUARD_TABLE = ".oidc-link-guard";

    private static final String GUARD_KEY = "links";

    private final Tables tables;
    private final ReplicatedAccountStore accounts;
    private final KeyDerivation derivation;
    private final IdentityLinkStore links;

    LinkedAccounts(Tables tables, ReplicatedAccountStore accounts, KeyDerivation derivation) {
        this.tables = tables;
        this.accounts = accounts;
        this.derivation = derivation;
        this.links = new IdentityLinkStore(tables);
    }

    /** Creates a person's account. Fails with {@link ErrorCategory#CONFLICT} if the name is taken or the person has an account. */
    public CompletionStage<Void> create(String jid, IdentityLink person) {
        return accounts.prepareAddition(jid)
                .thenCompose(leftovers -> unknownPassword()
                        .thenCompose(keys -> commit(jid, () -> {
                            if (accounts.exists(jid)) {
                                throw new AccountException(
                                        ErrorCategory.CONFLICT, "the account " + jid + " exists already");
                            }
                            return withLink(
                                    accounts.addition(
                                            jid, new AccountRow(false, keys), AccountStatus.DEFAULT, leftovers),
                                    jid,
                                    person);
                        })));
    }

    /**
     * Gives an existing account to a person. Its password, its device passwords and all its logins end.
     *
     * @param also adds further writes to the change
     */
    public CompletionStage<Void> link(String jid, IdentityLink person, Consumer<Change.Builder> also) {
        return unknownPassword()
                .thenCompose(keys -> commit(jid, () -> {
                    if (accounts.status(jid).expiry() != null) {
                        throw new AccountException(
                                ErrorCategory.CONFLICT, jid + " is a guest account, which cannot be linked");
                    }
                    return withLink(reset(jid, keys, also), jid, person);
                }));
    }

    /**
     * Makes an account a local one, which can log in after it has been given a password. Its device passwords and all its
     * logins end.
     *
     * @param also adds further writes to the change
     */
    public CompletionStage<Void> unlink(String jid, Consumer<Change.Builder> also) {
        return unknownPassword()
                .thenCompose(keys -> commit(jid, () -> {
                    if (!links.isLinked(jid)) {
                        throw IdentityLinkStore.notLinked(jid);
                    }
                    return reset(jid, keys, also).delete(IdentityLinkStore.TABLE, jid);
                }));
    }

    private Change.Builder reset(String jid, ScramKeys keys, Consumer<Change.Builder> also) throws AccountException {
        Row row = tables.get(ReplicatedAccountStore.TABLE, jid);
        if (row == null) {
            throw new AccountException(
                    ErrorCategory.MISSING, "there is no account " + jid + "; \"xmpp user list\" shows the accounts");
        }
        ExternalAccountStore directories = new ExternalAccountStore(tables);
        if (directories.activeLink(jid) != null) {
            throw new AccountException(ErrorCategory.CONFLICT, "the LDAP directory manages the account " + jid);
        }
        Change.Builder change = accounts.revocations().revokeAll(Change.of(), jid);
        change.put(
                ReplicatedAccountStore.TABLE,
                jid,
                new AccountRow(AccountRow.decode(row).admin(), keys).encode(AccountIdentity.of(row)),
                row.version());
        AlternateScramKeyStore.write(change, jid, keys, tables);
        accounts.devicePasswordStore().revokeAll(change, jid);
        ExternalAccountStore.AccountState state = directories.read(jid);
        if (state != null && state.link() != null) {
            directories.unlink(
                    change, jid); // The link to a former directory is still there. This also ends a suspension.
        } else {
            links.setSuspended(change, jid, false);
        }
        also.accept(change);
        return change;
    }

    private Change.Builder withLink(Change.Builder change, String jid, IdentityLink person) throws AccountException {
        Row guard = tables.get(GUARD_TABLE, GUARD_KEY); // The guard must be read before the links.
        String other = links.accountOf(person);
        if (other != null) {
            throw new AccountException(
                    ErrorCategory.CONFLICT,
                    "this subject has the account " + other + " already; \"xmpp oidc unlink " + other
                            + "\" releases it");
        }
        return change.put(GUARD_TABLE, GUARD_KEY, new byte[] {1}, guard == null ? Change.ABSENT : guard.version())
                .put(IdentityLinkStore.TABLE, jid, IdentityLinkStore.encode(person));
    }

    private interface ChangePlanner {
        Change.Builder plan() throws AccountException;
    }

    private CompletionStage<Void> commit(String jid, ChangePlanner planner) {
        return links.commit(jid, () -> new Plan<>(planner.plan().build(), true)).thenAccept(applied -> {});
    }

    private CompletionStage<ScramKeys> unknownPassword() {
        return ReplicatedAccountStore.keys(derivation, UUID.randomUUID().toString());
    }
}
