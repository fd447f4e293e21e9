package org.trestle.feature.imports;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.auth.accounts.Accounts;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Creates the imported accounts in batches. An account that exists is left unchanged, except that it may become disabled. */
public final class AccountCreator {
    private final Accounts accounts;
    private final AccountImportExport credentials;
    private final MigrationReport report;
    private final ImportMemory memory;
    private final boolean dryRun;
    private final boolean ignoreUnknown;
    private final List<ImportedAccount> batch = new ArrayList<>();

    /** The accounts that a dry run would have created. */
    private final Set<String> previewed = new HashSet<>();

    public AccountCreator(
            MigrationDependencies services,
            MigrationReport report,
            ImportMemory memory,
            boolean dryRun,
            boolean ignoreUnknown) {
        this.memory = memory;
        this.accounts = services.accounts();
        this.credentials = services.credentials();
        this.report = report;
        this.dryRun = dryRun;
        this.ignoreUnknown = ignoreUnknown;
    }

    public void add(ImportedAccount account) throws ConsoleException {
        batch.add(account);
        if (batch.size() == AccountImportExport.MAX_BATCH_ACCOUNTS) {
            flush();
        }
    }

    public void flush() throws ConsoleException {
        List<ImportedAccount> imported = List.copyOf(batch);
        batch.clear();
        List<AccountImportExport.Entry> entries = imported.stream()
                .map(account -> account.entry(isSuspect(account)))
                .toList();
        List<AccountImportExport.Result> results = dryRun || entries.isEmpty()
                ? entries.stream().map(credentials::preview).toList()
                : Await.done(credentials.create(entries), Await.CHANGE_TIMEOUT);
        for (int i = 0; i < results.size(); i++) {
            AccountImportExport.Result result = results.get(i);
            if (result.outcome() == AccountImportExport.Outcome.REFUSED) {
                report.skipped(result.jid(), result.reason());
            } else if (result.outcome() == AccountImportExport.Outcome.EXISTS
                    || (dryRun && !previewed.add(result.jid()))) {
                report.alreadyPresent();
                if (imported.get(i).isDisabled()) {
                    disable(result.jid());
                }
            } else {
                reportCreated(imported.get(i), entries.get(i));
                if (dryRun) {
                    memory.retain(ImportMemory.ENTRY_BYTES, result.jid());
                }
            }
        }
    }

    private boolean isSuspect(ImportedAccount account) {
        return account.hasUnknownSettings() && !ignoreUnknown && !account.isDisabled();
    }

    private void reportCreated(ImportedAccount account, AccountImportExport.Entry entry) {
        report.add(MigratedRecordType.ACCOUNTS, 1);
        if (entry.password() == null && entry.keys().isEmpty()) {
            report.skipped(
                    "the password of " + entry.jid(), "the input has no usable one; set one with \"xmpp user passwd\"");
        }
        if (isSuspect(account)) {
            report.skipped(
                    "a setting of " + entry.jid(),
                    "it is unknown and may be a restriction, so the account is disabled; \"xmpp user enable\" enables it, and --ignore-unknown avoids this");
        }
    }

    public void disable(String jid) throws ConsoleException {
        if (!dryRun && !accounts.status(jid).disabled()) {
            Await.done(accounts.enable(jid, false), Await.CHANGE_TIMEOUT);
        }
    }

    public boolean exists(String jid) {
        return accounts.isRegistered(jid) || previewed.contains(jid);
    }

    /** Returns the registered accounts of a domain. */
    public List<String> of(String domain) {
        return Stream.concat(accounts.list().stream().map(Account::jid), previewed.stream())
                .filter(jid -> jid.endsWith("@" + domain))
                .toList();
    }
}
