package org.trestle.feature.ldap;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.ldap.LdapUser;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Commits the account changes that result from synchronizing a domain with its LDAP directory. Thread-safe; all methods
 * block.
 */
final class LdapAccountWriter {
    private static final Logger LOG = LoggerFactory.getLogger(LdapAccountWriter.class);
    private static final int UPDATES_PER_CHANGE = 50;

    private final Cluster cluster;
    private final Accounts accounts;
    private final ExternalAccountStore links;
    private final String domain;

    LdapAccountWriter(Cluster cluster, Accounts accounts, String domain) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.links = new ExternalAccountStore(cluster.tables());
        this.domain = domain;
    }

    String jid(LdapUser user) {
        return user.name() + "@" + domain;
    }

    /**
     * Commits the account updates. An update is skipped if its account has changed since it was read; the next
     * synchronization handles that account again.
     */
    void update(List<SyncPlan.Update> updates) throws ConsoleException {
        for (List<SyncPlan.Update> batch : Lists.partition(updates, UPDATES_PER_CHANGE)) {
            Change.Builder change = Change.of();
            batch.forEach(update ->
                    links.write(change, update.account(), update.link(), update.suspended(), update.passwordEnded()));
            if (await(cluster.tables().commit(change.build())).applied()) {
                batch.stream()
                        .filter(update ->
                                update.suspended() != update.account().status().suspended())
                        .forEach(update -> LOG.info(
                                "LDAP account {} {}",
                                update.account().jid(),
                                update.suspended() ? "suspended" : "is no longer suspended"));
            } else if (batch.size() > 1) {
                for (SyncPlan.Update update : batch) {
                    update(List.of(update));
                }
            }
        }
    }

    /** Creates an account for each of these LDAP users, and links it to the user's directory entry. */
    void create(List<LdapUser> users) throws ConsoleException {
        AccountImportExport transfer = accounts.transfer();
        for (List<LdapUser> batch : Lists.partition(users, AccountImportExport.MAX_BATCH_ACCOUNTS)) {
            List<AccountImportExport.Entry> entries = batch.stream()
                    .map(user -> new AccountImportExport.Entry(jid(user), null, List.of()))
                    .toList();
            for (AccountImportExport.Result result : await(transfer.create(entries))) {
                if (result.outcome() == AccountImportExport.Outcome.REFUSED) {
                    throw new ConsoleException("cannot create the account " + result.jid() + ": " + result.reason());
                }
            }
            List<SyncPlan.Update> updates = new ArrayList<>();
            for (LdapUser user : batch) {
                ExternalAccountStore.AccountState account = links.read(jid(user));
                if (account != null && account.link() == null && !account.isLocal()) {
                    updates.add(new SyncPlan.Update(account, user.link(), false, false));
                }
            }
            update(updates);
        }
    }

    /**
     * Handles a login name that now belongs to a different LDAP entry: deletes the old account with all its data, and
     * creates a new account for the new entry.
     */
    void replace(LdapUser successor, ExternalAccountStore.AccountState former) throws ConsoleException {
        await(cluster.tables().barrier());
        ExternalAccountStore.AccountState current = links.read(former.jid());
        if (current != null && current.linkVersion() == former.linkVersion()) {
            LOG.info(
                    "the login name of {} belongs to a new directory entry; deleting the previous account and its data",
                    former.jid());
            await(accounts.del(former.jid()));
            create(List.of(successor));
        }
    }

    /** Ends the sessions of all suspended accounts, including sessions that wait to be resumed. */
    void endSuspendedSessions() throws ConsoleException {
        List<CompletableFuture<?>> removals = new ArrayList<>();
        for (ExternalAccountStore.AccountState account : links.linked(domain).values()) {
            if (account.status().suspended()) {
                for (Binding session : cluster.directory().bindings(account.jid())) {
                    removals.add(cluster.directory()
                            .unbind(session.account(), session.resource(), session.session())
                            .toCompletableFuture());
                }
            }
        }
        await(CompletableFuture.allOf(removals.toArray(CompletableFuture<?>[]::new)));
    }

    static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.done(stage, Await.CHANGE_TIMEOUT);
    }
}
