package org.trestle.migration.ejabberd;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedAccount;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Collects the accounts from ejabberd's database. An account has one record for each hash function, in no particular
 * order, and its ban is in yet another table.
 */
final class EjabberdAccounts {
    private final Map<BareJid, ImportedAccount> accounts = new LinkedHashMap<>();
    private final Set<BareJid> banned = new HashSet<>();

    /**
     * Reads one record of an account.
     *
     * @param credentials adds the record's password or key to the account
     */
    void add(ImportSink sink, BareJid jid, LuaOrErlangValue record, Consumer<ImportedAccount> credentials)
            throws ConsoleException {
        ImportedAccount account = accounts.computeIfAbsent(jid, ImportedAccount::new);
        sink.attempt(() -> "the password of " + jid, () -> credentials.accept(account));
        sink.memory()
                .retain(
                        ImportMemory.OBJECT_BYTES,
                        jid.toString(),
                        Objects.requireNonNullElse(account.entry(false).password(), ""));
        if (record.hasUnreadExcept(Set.of())) {
            account.markUnknownSettings();
        }
    }

    void ban(ImportSink sink, BareJid jid) {
        sink.memory().retain(ImportMemory.ENTRY_BYTES, jid.toString());
        banned.add(jid);
    }

    void sendTo(ImportSink sink) throws ConsoleException {
        for (ImportedAccount account : accounts.values()) {
            if (banned.contains(account.jid())) {
                account.disable();
            }
            sink.attempt(account.jid()::toString, () -> sink.account(account));
        }
    }
}
